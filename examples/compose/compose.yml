# A Compose project with three NATS servers, upgraded by ./plan.yaml. Fixed addresses keep the routes valid when a
# container is recreated.
name: shop
x-nats: &nats
  command: [ -c, /etc/nats/nats.conf ]
  restart: unless-stopped
  stop_signal: SIGUSR2                 # use lame duck mode for `docker stop` and reboots too
  stop_grace_period: 150s              # longer than lame_duck_duration, default 2m
services:
  nats-a:
    <<: *nats
    image: nats:2.14.11
    ports: [ '4222:4222', '127.0.0.1:8222:8222' ]
    volumes: [ './a.conf:/etc/nats/nats.conf:ro' ]
    networks: { default: { ipv4_address: 172.20.0.11 } }
  nats-b:
    <<: *nats
    image: nats:2.14.11
    ports: [ '4223:4222', '127.0.0.1:8223:8222' ]
    volumes: [ './b.conf:/etc/nats/nats.conf:ro' ]
    networks: { default: { ipv4_address: 172.20.0.12 } }
  nats-c:
    <<: *nats
    image: nats:2.14.11
    ports: [ '4224:4222', '127.0.0.1:8224:8222' ]
    volumes: [ './c.conf:/etc/nats/nats.conf:ro' ]
    networks: { default: { ipv4_address: 172.20.0.13 } }
networks:
  default:
    ipam: { config: [ { subnet: 172.20.0.0/24 } ] }
