# Three peers, each with its own Kubo:
#   export CLUSTER_IDENTITYSEED=$(openssl rand -hex 32)    # keep it: all peer keys derive from it
#   export CLUSTER_CREDENTIALS=admin:$(openssl rand -hex 16)    # keep it: the login of the API
#   docker compose up --detach
#   docker compose exec cluster0 ipfs-cluster-ctl peers ls
name: ipfs-cluster

x-ipfs: &ipfs
  image: ipfs/kubo:v0.43.2
  restart: unless-stopped
  # The image runs the scripts of this directory at each start.
  configs: [{ source: kubo-sync, target: /container-init.d/sync.sh }]

x-cluster: &cluster
  build: .
  image: ipfs-cluster
  restart: unless-stopped
  # On shutdown, a peer transfers leadership and finishes pending writes.
  stop_grace_period: 1m

x-environment: &environment
  CLUSTER_IDENTITYSEED: ${CLUSTER_IDENTITYSEED:?generate one with openssl rand -hex 32 and keep it}
  CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: &login ${CLUSTER_CREDENTIALS:?set it to admin:PASSWORD and keep it}
  # For ipfs-cluster-ctl in `docker compose exec`.
  CLUSTER_CREDENTIALS: *login
  IPFS_CLUSTER_HOST: http://127.0.0.1:9094
  CLUSTER_BOOTSTRAPEXPECT: "3"
  IPFS_CLUSTER_PEERS: /dns4/cluster0/tcp/9096,/dns4/cluster1/tcp/9096,/dns4/cluster2/tcp/9096
  # Docker may give containers an HTTP proxy, which cannot reach these hosts.
  NO_PROXY: ipfs0,ipfs1,ipfs2,${NO_PROXY:-}

services:
  cluster0:
    <<: *cluster
    environment:
      <<: *environment
      CLUSTER_IDENTITYINDEX: "0"
      CLUSTER_PEERNAME: cluster0
      CLUSTER_IPFSHTTP_NODEMULTIADDRESS: /dns4/ipfs0/tcp/5001
      CLUSTER_IPFSPROXY_NODEMULTIADDRESS: /dns4/ipfs0/tcp/5001
      # A published port cannot reach the loopback address of the container.
      CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: /ip4/0.0.0.0/tcp/9094
      CLUSTER_GATEWAY_HTTPLISTENMULTIADDRESS: /ip4/0.0.0.0/tcp/8090
      CLUSTER_GATEWAY_SERVE: published
    # To serve other machines, publish the gateway as "8090:8090". The API has no TLS: keep it on loopback.
    ports: ["127.0.0.1:9094:9094", "127.0.0.1:8090:8090"]
    volumes: ["cluster0:/data/ipfs-cluster"]
  cluster1:
    <<: *cluster
    environment:
      <<: *environment
      CLUSTER_IDENTITYINDEX: "1"
      CLUSTER_PEERNAME: cluster1
      CLUSTER_IPFSHTTP_NODEMULTIADDRESS: /dns4/ipfs1/tcp/5001
      CLUSTER_IPFSPROXY_NODEMULTIADDRESS: /dns4/ipfs1/tcp/5001
    volumes: ["cluster1:/data/ipfs-cluster"]
  cluster2:
    <<: *cluster
    environment:
      <<: *environment
      CLUSTER_IDENTITYINDEX: "2"
      CLUSTER_PEERNAME: cluster2
      CLUSTER_IPFSHTTP_NODEMULTIADDRESS: /dns4/ipfs2/tcp/5001
      CLUSTER_IPFSPROXY_NODEMULTIADDRESS: /dns4/ipfs2/tcp/5001
    volumes: ["cluster2:/data/ipfs-cluster"]
  ipfs0:
    <<: *ipfs
    volumes: ["ipfs0:/data/ipfs"]
  ipfs1:
    <<: *ipfs
    volumes: ["ipfs1:/data/ipfs"]
  ipfs2:
    <<: *ipfs
    volumes: ["ipfs2:/data/ipfs"]

configs:
  # By default, Kubo acknowledges blocks that are not on disk yet. Inline content needs Docker Compose 2.23.1.
  kubo-sync:
    content: |
      sed -i 's/"sync": *false/"sync": true/' "$$IPFS_PATH/config"

volumes:
  cluster0:
  cluster1:
  cluster2:
  ipfs0:
  ipfs1:
  ipfs2:
