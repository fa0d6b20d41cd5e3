# The last attempt ends the loop without a failure, so that the next task can show the cause.
- name: Wait until this node is online
  ansible.builtin.command: ha status --json
  register: hacluster_seen
  changed_when: false
  failed_when: false
  check_mode: false
  until: hacluster_is_online | bool or hacluster_seen.attempts >= 60
  retries: 60
  delay: 2

- name: Check that this node is online
  ansible.builtin.assert:
    that: hacluster_is_online | bool
    fail_msg: >-
      This host is not an online member of the cluster.
      {{ (hacluster_seen.stdout | from_json).attention | map(attribute='text') | join(' ') if hacluster_seen.rc == 0
         else hacluster_seen.stdout + hacluster_seen.stderr }}
    quiet: true
