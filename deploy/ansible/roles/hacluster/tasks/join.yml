- name: Join {{ hacluster_newcomer.name }}
  when: inventory_hostname == hacluster_newcomer.host
  vars:
    hacluster_invited: >-
      {{ (hostvars[hacluster_first.host].hacluster_made.stdout | default('{}') | from_json).invited | default([])
         | selectattr('node', 'eq', hacluster_name) | list }}
    hacluster_known: >-
      {{ (hostvars[hacluster_first.host].hacluster_status.stdout | default('{}') | from_json).nodes | default([])
         | map(attribute='name') | list }}
  block:
    # A member whose host was reinstalled needs only a new token. The exit codes mean that there is no quorum yet.
    - name: Add the node and get its token
      ansible.builtin.command:
        argv: >-
          {{ ['ha', 'node', 'add', '--json'] + ([hacluster_name] if hacluster_name in hacluster_known
             else [hacluster_node.argument] + ['--witness'] * (hacluster_witness | bool | int)) }}
      delegate_to: "{{ hacluster_first.host }}"
      register: hacluster_added
      until: hacluster_added.rc not in [106, 114] or hacluster_added.attempts >= 30
      retries: 30
      delay: 2
      changed_when: false
      failed_when: false
      no_log: true
      when: hacluster_invited | length == 0

    # The previous task hides the token, and so also hides its own error.
    - name: Check that the node was added
      ansible.builtin.assert:
        that: hacluster_added.rc == 0
        fail_msg: "{{ (hacluster_added.stdout | from_json).text if 'ha/error/1' in hacluster_added.stdout else hacluster_added.stderr }}"
        quiet: true
      when: hacluster_added is not skipped

    - name: Join the cluster
      ansible.builtin.command:
        cmd: ha cluster join -
        stdin: "{{ (hacluster_invited or (hacluster_added.stdout | from_json).invited)[0].token }}"
      register: hacluster_join
      changed_when: hacluster_join.rc == 0
      failed_when: false
      no_log: true

    # The previous task hides the token from the host's journal, and so also hides its own error.
    - name: Check that the host has joined
      ansible.builtin.assert:
        that: hacluster_join.rc | default(1) == 0
        fail_msg: "{{ hacluster_join.stderr | default('ha cluster join did not run.') }}"
        quiet: true
