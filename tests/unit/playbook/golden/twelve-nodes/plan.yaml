apiVersion: natsctl/v1
kind: ClusterPlan
cluster: demo
release: { version: 2.10.29, binary: /opt/nats/2.10.29/nats-server }
defaults:
  monitor: { port: 8222 }
nodes:
  - { name: M01, client: 10.0.0.1:4222, route: 10.0.0.1:6222, config: conf/m01.conf }
  - { name: M02, client: 10.0.0.2:4222, route: 10.0.0.2:6222, config: conf/m02.conf }
  - { name: M03, client: 10.0.0.3:4222, route: 10.0.0.3:6222, config: conf/m03.conf }
  - { name: M04, client: 10.0.0.4:4222, route: 10.0.0.4:6222, config: conf/m04.conf }
  - { name: M05, client: 10.0.0.5:4222, route: 10.0.0.5:6222, config: conf/m05.conf }
  - { name: M06, client: 10.0.0.6:4222, route: 10.0.0.6:6222, config: conf/m06.conf }
  - { name: M07, client: 10.0.0.7:4222, route: 10.0.0.7:6222, config: conf/m07.conf }
  - { name: M08, client: 10.0.0.8:4222, route: 10.0.0.8:6222, config: conf/m08.conf }
  - { name: M09, client: 10.0.0.9:4222, route: 10.0.0.9:6222, config: conf/m09.conf }
  - { name: M10, client: 10.0.0.10:4222, route: 10.0.0.10:6222, config: conf/m10.conf }
  - { name: M11, client: 10.0.0.11:4222, route: 10.0.0.11:6222, config: conf/m11.conf }
  - { name: M12, client: 10.0.0.12:4222, route: 10.0.0.12:6222, config: conf/m12.conf }
temp_node: { use: auto, name: C, client: 10.0.0.99:4222, route: 10.0.0.99:6222 }
