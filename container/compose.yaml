# A three-node trial network on one machine. The first node creates it and the others join with an invite:
#   docker compose up -d --wait one
#   CAIRN_JOIN=$(docker compose exec -T one /cairn --quiet invite) docker compose up -d
#   docker compose exec one /cairn status
# After that, `docker compose up -d` is enough, because each node remembers its network.
# The invite expires after seven days, so repeat the second command for a node that has lost its volume.
x-node: &node
  image: cairn
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  tmpfs: [/tmp]

# A container's address may change at each start, so each node advertises its service name.
# With an empty --join a new node exits, so that it cannot create a second network.
services:
  one:
    <<: *node
    command: [start, "--listen=0.0.0.0:4001", --advertise=one]
    volumes: [one:/data]
  two:
    <<: *node
    command: [start, "--join=${CAIRN_JOIN:-}", "--listen=0.0.0.0:4001", --advertise=two]
    volumes: [two:/data]
  three:
    <<: *node
    command: [start, "--join=${CAIRN_JOIN:-}", "--listen=0.0.0.0:4001", --advertise=three]
    volumes: [three:/data]

volumes: { one: {}, two: {}, three: {} }
