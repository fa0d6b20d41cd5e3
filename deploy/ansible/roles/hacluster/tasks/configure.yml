- name: Set the secrets and the configuration (check mode, before the cluster exists)
  ansible.builtin.debug:
    msg: Would set {{ hacluster_secrets | length }} secrets{{ ' and apply the configuration' if hacluster_config else '' }}.
  changed_when: hacluster_secrets | length > 0 or hacluster_config | length > 0
  when: ansible_check_mode and not hacluster_first.is_member and inventory_hostname == hacluster_first.host

- name: Change the cluster
  when:
    - inventory_hostname == hacluster_first.host and not hacluster_witness | bool
    - hacluster_first.is_member or not ansible_check_mode
  check_mode: false
  block:
    # Without the daemon, a secret would be stored on this host only.
    - name: Check that the daemon responds
      ansible.builtin.command: ha status --json
      changed_when: false

    - name: List the secrets
      ansible.builtin.command: ha secret list --json
      register: hacluster_listed
      changed_when: false

    - name: Set the secrets
      vars:
        hacluster_local: "{{ (hacluster_listed.stdout | from_json).names | difference((hacluster_listed.stdout | from_json).shared) }}"
      ansible.builtin.command:
        argv: >-
          {{ ['ha', 'secret', 'set', item, '--json'] + ['--dry-run'] * (ansible_check_mode | int)
             + ['--all-nodes'] * ((item in hacluster_local) | int) }}
        stdin: "{{ hacluster_secrets[item] | string }}"
      loop: "{{ hacluster_secrets | list }}"
      register: hacluster_secret
      changed_when: hacluster_secret.rc == 0 and (hacluster_secret.stdout | from_json).nodes | selectattr('changed') | list | length > 0
      failed_when: false
      no_log: true

    # The previous task hides the values, and so also hides its own errors. These do not contain a value.
    - name: Check that the secrets were accepted
      vars:
        hacluster_refused: "{{ hacluster_secret.results | default([]) | rejectattr('rc', 'eq', 0) | list }}"
      ansible.builtin.assert:
        that: hacluster_refused | length == 0
        fail_msg: >-
          {% for one in hacluster_refused %}The secret '{{ one.item }}' was not set:
          {{ (one.stdout | from_json).text if 'ha/error/1' in one.stdout else one.stderr or one.stdout }} {% endfor %}
        quiet: true

    # The preview uses a copy, so that an invalid file replaces nothing.
    - name: Preview the configuration
      when: hacluster_config | length > 0
      block:
        - name: Write a copy of the configuration
          ansible.builtin.copy:
            content: "{{ hacluster_config }}"
            dest: /etc/ha/.ansible.conf
            mode: "0600"
          changed_when: false
          diff: false

        # Standard input can include no file, so each include gives one of these diagnostics.
        - name: Check the copy for includes
          ansible.builtin.shell: ha check - --no-agents --json < /etc/ha/.ansible.conf
          register: hacluster_checked
          changed_when: false
          failed_when: false

        - name: Refuse includes
          ansible.builtin.assert:
            that: hacluster_checked.stdout is not search('"HA(1104|1106|1204)"')
            fail_msg: >-
              hacluster_config includes another file, which can differ between the hosts.
              Put that file's settings into hacluster_config, for example with an include in its Jinja template.
            quiet: true

        - name: Compare the copy with the cluster's configuration
          ansible.builtin.command:
            argv: >-
              {{ ['ha', 'apply', '/etc/ha/.ansible.conf', '--dry-run', '--exit-code', '--json'] + hacluster_consents }}
          register: hacluster_preview
          vars:
            hacluster_new_name: "'({{ hacluster_newcomers | map(attribute='name') | map('regex_escape') | join('|') }})'"
            hacluster_errors: "{{ (hacluster_preview.stdout | from_json).diagnostics | selectattr('severity', 'eq', 'error') | list }}"
            hacluster_unknown_nodes: >-
              {{ hacluster_errors | selectattr('code', 'in', ['HA2022', 'HA2047'])
                 | selectattr('message', 'search', hacluster_new_name) | list }}
          # Check mode has not added the new nodes, so the file may refer to them.
          failed_when: >-
            hacluster_preview.rc not in [0, 10]
            and not (ansible_check_mode and 'ha/check/1' in hacluster_preview.stdout
              and hacluster_unknown_nodes | length == hacluster_errors | length)
          changed_when: false
      always:
        - name: Remove the copy
          ansible.builtin.file:
            path: /etc/ha/.ansible.conf
            state: absent
          changed_when: false
          diff: false

- name: Stop if the cluster rejected a secret or the configuration
  ansible.builtin.assert:
    that: hacluster_first.host in ansible_play_batch
    fail_msg: A task failed on {{ hacluster_first.host }}, so cluster.conf is not replaced.
    quiet: true

# The file can contain passwords. The next task shows the changes with those masked.
- name: Write cluster.conf
  ansible.builtin.copy:
    content: "{{ hacluster_config }}"
    dest: /etc/ha/cluster.conf
    mode: "0600"
  diff: false
  register: hacluster_file
  when: hacluster_config | length > 0

- name: Apply the configuration
  when: hacluster_preview.rc | default(-1) == 10 or (hacluster_preview.rc | default(-1) == 0 and hacluster_file is changed)
  vars:
    hacluster_plan: "{{ hacluster_preview.stdout | from_json }}"
  block:
    - name: Show the changes and their effects
      ansible.builtin.debug:
        msg: "{{ hacluster_plan.changes + hacluster_plan.actions }}"
      changed_when: ansible_check_mode

    - name: Run ha apply
      ansible.builtin.command:
        argv: >-
          {{ ['ha', 'apply', '--reason', 'Ansible', '--wait', '10m', '--json'] + hacluster_consents }}
      register: hacluster_applied
      changed_when: hacluster_applied.rc == 0 and (hacluster_applied.stdout | from_json).changed
      when: not ansible_check_mode
