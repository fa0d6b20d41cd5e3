- name: Install the repository's key
  ansible.builtin.copy:
    content: "{{ hacluster_repository_key | trim }}\n"
    dest: /etc/apt/keyrings/ha.asc
    mode: "0644"

- name: Add the repository
  ansible.builtin.copy:
    content: |
      Types: deb
      URIs: {{ hacluster_repository }}
      Suites: stable
      Components: main
      Signed-By: /etc/apt/keyrings/ha.asc
    dest: /etc/apt/sources.list.d/ha.sources
    mode: "0644"
