# A typical Ansible upgrade: one host at a time, lame duck mode, the new binary, /healthz.
- hosts: all
  serial: 1
  become: true
  gather_facts: false
  tasks:
    - name: the new program lies beside the old one
      copy: { src: "{{ binary }}", dest: /usr/sbin/nats-server.new, mode: "0755" }
    - name: lame duck
      command: systemctl kill --kill-who=main --signal=SIGUSR2 nats-server
    - name: the server has ended
      command: systemctl is-active nats-server
      register: active
      until: active.rc != 0
      retries: 200
      delay: 1
      failed_when: false
      changed_when: false
    - name: the new program takes its place
      command: mv /usr/sbin/nats-server.new /usr/sbin/nats-server
    - name: it starts
      systemd: { name: nats-server, state: started }
    - name: it says that it is healthy
      uri: { url: "http://{{ inventory_hostname }}:8222/healthz" }
      register: health
      until: health.status == 200
      retries: 60
      delay: 1
