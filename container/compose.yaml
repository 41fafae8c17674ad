# A three-node trial network on one machine. The first node creates it and the others join with an invite:
#   docker compose up -d --wait one
#   CAIRN_JOIN=$(docker compose exec -T one /cairn --quiet invite) docker compose up -d
#   docker compose exec one /cairn status
# After that, `docker compose up -d` is enough, because each node remembers its network.
# The invite expires after seven days, so repeat the second command for a node that has lost its volume.
#
# An application needs a token, which is valid on all three nodes:
#   export CAIRN_TOKEN=$(docker compose exec -T one /cairn --quiet token add --may read --may put --may name:app)
# As a further service here, it uses the `url` http://one:7401, and learns the other nodes.
# On the host, it uses the `urls` http://127.0.0.1:7411, http://127.0.0.1:7412 and http://127.0.0.1:7413.
x-node: &node
  image: cairn
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  tmpfs: [/tmp]

# A container's address may change at each start, so each node advertises its service name, to nodes and to clients.
# With an empty --join a new node exits, so that it cannot create a second network.
services:
  one:
    <<: *node
    command: [start, "--listen=0.0.0.0:4001", --host=0.0.0.0, --hostname=one, --advertise=one]
    ports: ["127.0.0.1:7411:7401"]
    volumes: [one:/data]
  two:
    <<: *node
    # biome-ignore format: tests read each command from one line
    command: [start, "--join=${CAIRN_JOIN:-}", "--listen=0.0.0.0:4001", --host=0.0.0.0, --hostname=two, --advertise=two]
    ports: ["127.0.0.1:7412:7401"]
    volumes: [two:/data]
  three:
    <<: *node
    # biome-ignore format: tests read each command from one line
    command: [start, "--join=${CAIRN_JOIN:-}", "--listen=0.0.0.0:4001", --host=0.0.0.0, --hostname=three, --advertise=three]
    ports: ["127.0.0.1:7413:7401"]
    volumes: [three:/data]

volumes: { one: {}, two: {}, three: {} }
