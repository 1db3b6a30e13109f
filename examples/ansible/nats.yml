# Ansible defines the version and config for the servers in the `nats` group, and natsctl rolls them out safely.
#   ansible-playbook -i inventory -e nats_version=2.15.4 -e nats_template=nats-server.conf.j2 nats.yml
- name: NATS servers
  hosts: nats
  gather_facts: false
  any_errors_fatal: true
  vars:
    natsctl: natsctl
    natsctl_options: ""                # such as --accept ID, or --ssh-config FILE
    cluster: --ssh {{ groups.nats | join(',') }} --sudo {{ natsctl_options }}

  tasks:
    # Upgrade first, because the old version may reject the new config.
    - name: Upgrade one server at a time
      ansible.builtin.command: "{{ natsctl }} upgrade --to {{ nats_version }} {{ cluster }} --yes --output jsonl"
      delegate_to: localhost
      run_once: true
      register: upgrade
      changed_when: "'/restart-node' in upgrade.stdout"

    - name: Write the config
      become: true
      ansible.builtin.template:
        src: "{{ nats_template }}"
        dest: /etc/nats-server.conf
        owner: root
        group: nats
        mode: "0640"
      register: config

    # This task replaces `service: state=restarted`, which would restart all servers at once. It is not a handler, because Ansible 2.14 may
    # run a handler more than once despite run_once.
    - name: Reload one server at a time, or restart it if the change needs that
      ansible.builtin.command: "{{ natsctl }} reload {{ cluster }} --yes"
      delegate_to: localhost
      run_once: true
      when: ansible_play_hosts | map('extract', hostvars, 'config') | select('changed') | list | length > 0
      changed_when: true
