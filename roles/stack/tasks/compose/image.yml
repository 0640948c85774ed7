---
- name: Find or build the image
  wukongim.triage.wk_compose:
    state: built
    project: "{{ stack_request.project }}"
    files: ["{{ stack_plan.compose_file }}"]
    services: "{{ stack_request.own.nodes }}"
    image: "{{ stack_plan.image }}"
    build: "{{ stack_plan.build }}"
    source: "{{ stack_plan.source }}"
  register: stack_image
