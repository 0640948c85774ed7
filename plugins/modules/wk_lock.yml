---
DOCUMENTATION:
  module: wk_lock
  short_description: Hold the lock of a stack on its hosts
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - >-
      Only one run at a time may use a stack. Its lock is a file next to the data root on each host. The playbook's
      process renews the lock, and releases it at the end.
    - >-
      If the lock is not renewed for 40 s, the host lets collectors finish, stops load and nodes, and releases the
      lock. Evidence and data are kept.
    - For other controllers, the task fails and says who uses the stack.
  options:
    request:
      description: The validated request, which role C(preflight) saves as C(wk_request).
      type: dict
      required: true
    state:
      description: >-
        V(held) takes the lock. V(kept) checks that it was not lost since; RV(ignore:lost) has the reason if it was.
      type: str
      choices: [held, kept]
      default: held
    brief:
      description: Whether the lock is only needed for a short time, so that others wait for it instead of failing.
      type: bool
      default: false
EXAMPLES: |
  - name: Take the stack's lock
    wukongim.triage.wk_lock:
      request: "{{ wk_request }}"
