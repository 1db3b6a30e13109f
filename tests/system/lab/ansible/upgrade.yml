# A typical Ansible upgrade: one host at a time, lame duck mode, the new binary, /healthz.
- hosts: all
  serial: 1
  become: true
  gather_facts: false
  tasks:
    - name: copy the new binary
      copy: { src: "{{ binary }}", dest: /usr/sbin/nats-server.new, mode: "0755" }
    - name: enter lame duck mode
      command: systemctl kill --kill-who=main --signal=SIGUSR2 nats-server
    - name: wait for the server to exit
      command: systemctl is-active nats-server
      register: active
      until: active.rc != 0
      retries: 200
      delay: 1
      failed_when: false
      changed_when: false
    - name: replace the binary
      command: mv /usr/sbin/nats-server.new /usr/sbin/nats-server
    - name: start the server
      systemd: { name: nats-server, state: started }
    - name: wait for /healthz
      uri: { url: "http://{{ inventory_hostname }}:8222/healthz" }
      register: health
      until: health.status == 200
      retries: 60
      delay: 1
