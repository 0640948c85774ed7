/* Draws a flame graph when its section is opened. Without JavaScript, only the tables are shown. */
(function () {
  "use strict";
  var flames = JSON.parse(document.getElementById("data").textContent).flames;
  var UNITS = {
    s: [[1, " s"], [1e-3, " ms"]], share: [[0.01, " %"]], count: [[1, ""]],
    bytes: [[1e9, " GB"], [1e6, " MB"], [1e3, " kB"], [1, " bytes"]]
  };

  function amount(value, unit) {
    var step = UNITS[unit].find(function (each) { return value >= each[0]; }) || UNITS[unit].at(-1);
    return +(value / step[0]).toPrecision(3) + step[1];
  }

  /* Widths are those of this run (side 0) or of the other one (side 1). */
  function tree(flame, side) {
    var nodes = [];
    flame.boxes.forEach(function (box) {
      var named = flame.functions[box[1]];
      var node = { name: named[0], own: named[1], value: box[2 + side], now: box[2], usual: box[3], children: [] };
      if (nodes.length && node.value) nodes[box[0]].children.push(node);
      nodes.push(node);
    });
    return nodes[0];
  }

  /* All colours are light, in dark mode too: the labels are black. */
  function colour(box) {
    var node = box.data;
    if (box.highlight) return "var(--flame-found)";
    if (node.usual === undefined) return node.own ? "var(--flame-own)" : "var(--flame-other)";
    var change = (node.now - node.usual) / Math.max(node.now, node.usual);
    return "color-mix(in srgb, var(--flame-" + (change > 0 ? "more" : "less") + ") " +
      Math.round(100 * Math.abs(change)) + "%, var(--flame-other))";
  }

  document.querySelectorAll("[data-flame]").forEach(function (section) {
    var flame = flames[+section.dataset.flame], area = section.querySelector(".flame");
    var search = section.querySelector("[type=search]"), healthy = section.querySelector("[type=checkbox]");
    var status = section.querySelector("output"), chart, root, matches = [];

    function label(box) {
      var node = box.data, text = node.name + ": " + amount(node.now, flame.unit) + flame.per;
      if (flame.unit !== "share") text += " (" + amount(node.now / root.now, "share") + ")";
      return text + (node.usual === undefined ? "" : ", other run: " + amount(node.usual, flame.unit));
    }

    function found(boxes) {
      matches = boxes.filter(function (box) {
        return !box.ancestors().slice(1).some(function (caller) { return caller.highlight; });
      }).sort(function (a, b) { return b.data.value - a.data.value; });
      var sum = matches.reduce(function (total, box) { return total + box.data.value; }, 0);
      status.textContent = !search.value ? "" : !sum ? "No function in this graph matches." :
        "Found in " + amount(sum / root.value, "share") + " of the graph. Press Enter to zoom in.";
    }

    function draw() {
      area.replaceChildren();
      root = tree(flame, healthy && healthy.checked ? 1 : 0);
      chart = d3.flamegraph().width(area.clientWidth).inverted(true).sort(true).minFrameSize(2)
        .transitionDuration(0).resetHeightOnZoom(true).label(label).color(colour).setSearchHandler(found)
        .setSearchMatch(function (box, term) { return term && box.data.name.toLowerCase().includes(term.toLowerCase()); })
        .onClick(function (box) { status.textContent = label(box); });
      d3.select(area).datum(root).call(chart);
      area.firstChild.setAttribute("aria-hidden", "true");
      chart.search(search.value);
    }

    function fit() {
      if (section.open && (!chart || chart.width() !== area.clientWidth)) draw();
    }

    function zoom() {
      chart.resetZoom();
      chart.search(search.value);
      if (matches.length) chart.zoomTo(matches[0]);
    }

    search.addEventListener("input", function () { chart.search(search.value); });
    search.addEventListener("keydown", function (event) { if (event.key === "Enter") zoom(); });
    section.querySelectorAll("button").forEach(function (button) {
      button.addEventListener("click", function () {
        search.value = button.value;
        zoom();
        search.scrollIntoView({ block: "nearest" });
      });
    });
    if (healthy) healthy.addEventListener("change", draw);
    section.addEventListener("toggle", fit);
    window.addEventListener("resize", fit);
    window.matchMedia("print").addEventListener("change", fit);
    fit();
  });
}());
