# One node of a public test network. Each server gets this file as compose.yaml, and a file .env with:
#   SERVER=a.example.org       this server's DNS name or public IP address
#   NETWORK=net.example.org    the name by which others join the network
#   CAPACITY=100GB             the disk space that it offers (optional)
# Exactly one server runs `docker compose up -d founder`, and all others `docker compose up -d member`.
# In between, publish the records of `docker compose exec founder /cairn network peers --dns`, as
# docs/operate/public-networks.md describes. TCP ports 4001 and 4002 must be open.
name: cairn

x-node: &node
  image: cairn
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 30s
  # Seats depend on the addresses of peers, which a port proxy would hide. The HTTP API stays on loopback.
  network_mode: host
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  logging: { driver: local }
  volumes: [data:/data]
  environment:
    CAIRN_BULK_PORT: "4002"
    CAIRN_CAPACITY: ${CAPACITY:-}

services:
  founder:
    <<: *node
    profiles: [founder]
    # The rules are fixed at the first start. Without --testnet, new nodes wait two weeks for a seat.
    command:
      - start
      - --public
      - --testnet
      - --listen=0.0.0.0:4001
      - --advertise=${SERVER:?set it in .env to the DNS name of this server}
  member:
    <<: *node
    profiles: [member]
    command:
      - start
      - --join=${NETWORK:?set it in .env to the DNS name of the network}
      - --listen=0.0.0.0:4001
      - --advertise=${SERVER:?set it in .env to the DNS name of this server}

volumes: { data: {} }
