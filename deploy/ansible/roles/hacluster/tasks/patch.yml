- name: Check that the host is reachable
  ansible.builtin.ping:

- name: Record the hosts to patch
  ansible.builtin.set_fact:
    hacluster_patch_hosts: "{{ ansible_play_batch }}"

# The cluster itself lets only one node patch at a time, and stops at the first failure.
- name: Drain the node, patch it and return it to service
  ansible.builtin.command:
    argv: >-
      {{ ['ha', 'node', 'patch'] + ['--dry-run'] * (ansible_check_mode | int)
         + ['--reboot'] * (hacluster_patch_reboot | bool | int) + ['--'] + hacluster_patch_command }}
  check_mode: false
  changed_when: true
  ignore_unreachable: "{{ hacluster_patch_reboot | bool }}"
  throttle: 1
  register: hacluster_patched
  when: not hacluster_witness | bool

- name: Show what the patch would do
  ansible.builtin.debug:
    msg: "{{ hacluster_patched.stdout_lines + hacluster_patched.stderr_lines }}"
  when: ansible_check_mode and not hacluster_witness | bool

- name: Wait until the host is back
  ansible.builtin.wait_for_connection:
    delay: 30
    timeout: 3600
  when: not ansible_check_mode and hacluster_patch_reboot | bool

# A node whose patch has failed stays drained, so the cluster would not become healthy.
- name: Wait until the cluster is healthy
  ansible.builtin.command: ha status --exit-code
  register: hacluster_health
  changed_when: false
  until: hacluster_health.rc == 0
  retries: 360
  delay: 5
  when: not ansible_check_mode and hacluster_patch_hosts | difference(ansible_play_batch) | length == 0

# With ha 1.0, a witness may not take the cluster's patch lock, so it waits until the other hosts are done.
- name: Patch the witness
  when:
    - hacluster_witness | bool and not ansible_check_mode
    - hacluster_patch_hosts | difference(ansible_play_batch) | length == 0
  throttle: 1
  block:
    - name: Run the patch command
      ansible.builtin.command:
        argv: "{{ hacluster_patch_command }}"
      changed_when: true

    - name: Reboot the witness
      ansible.builtin.reboot:
        test_command: ha status --exit-code
      when: hacluster_patch_reboot | bool
