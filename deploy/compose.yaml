# Three nodes on one machine, each in a container of its own, HTTP on 127.0.0.1:8081, 8082 and 8083.
#
# Once, from this folder (writes config/n1.toml … n3.toml with fresh secrets, readable by the node's user alone):
#
#   docker compose build n1                    # the one image that all three use
#   install -d -m 0700 config && sudo chown 10001:10001 config
#   docker run --rm -v "$PWD/config:/out" agora init --hosts n1,n2,n3 --dir /out
#
# With `init --tls`, also mount n1.crt, n1.key and ca.crt of each node into /etc/agora.
#
# Then:
#
#   docker compose up -d
#   docker compose exec n1 agora cluster status
#
# This shows what happens when a node dies; three containers on one machine do not survive the loss of that machine.

name: agora

x-node: &node
  image: agora
  build:
    context: ..
    dockerfile: deploy/Dockerfile
  restart: unless-stopped
  # A little more than a node takes to hand over and drain.
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits:
    nofile: 65536

services:
  n1:
    <<: *node
    hostname: n1
    ports: ["127.0.0.1:8081:8081"]
    volumes: ["./config/n1.toml:/etc/agora/node.toml:ro", "n1:/var/lib/agora"]
  n2:
    <<: *node
    hostname: n2
    ports: ["127.0.0.1:8082:8081"]
    volumes: ["./config/n2.toml:/etc/agora/node.toml:ro", "n2:/var/lib/agora"]
  n3:
    <<: *node
    hostname: n3
    ports: ["127.0.0.1:8083:8081"]
    volumes: ["./config/n3.toml:/etc/agora/node.toml:ro", "n3:/var/lib/agora"]

volumes:
  n1:
  n2:
  n3:
