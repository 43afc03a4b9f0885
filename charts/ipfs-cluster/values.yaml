# The image built from the repository's Dockerfile, with its tag. Required.
image: ""
imagePullSecrets: []

# The name of a Secret with the keys `seed` (the identity seed) and `credentials` (USER:PASSWORD of the REST API). Required.
existingSecret: ""

# The number of peers.
replicas: 3
# The number of peers that bootstrap the cluster. Later peers join them. Never change it after the first start.
initialPeers: 3
# True on a Kubernetes cluster whose pods have only IPv6 addresses. Never change it after the first start.
ipv6: false
# The revision of the release that may stop pods which the quorum needs. A refused upgrade names it.
forceRevision: 0

# Environment variables of the peer, in the format of a container's `env`. They override those that the chart sets.
env: []
resources: {}
storage: 10Gi
# The storage class of all volumes. Empty: the default class.
storageClass: ""

kubo:
  image: ipfs/kubo:v0.43.2
  resources: {}
  storage: 100Gi
  # Kubo's Datastore.StorageMax, from which the cluster computes the free space. Keep it below `storage`.
  storageMax: 90GB
  # Profiles for new repositories, such as [lowpower].
  profiles: []
  # Settings in the structure of Kubo's config file, such as { Swarm: { ConnMgr: { HighWater: 200 } } }. Written at each start.
  config: {}
  # The name of a Secret with the key `swarm.key`, for a private swarm.
  swarmKeySecret: ""
  # Like `env`, for Kubo.
  env: []

gateway:
  # Serves the cluster's content to browsers on port 8090, without authentication.
  enabled: false
  # `published` serves only what `publish` has published. `all` serves every pin to anyone who knows its CID.
  # If empty, a peer keeps what its configuration says, which is `published` by default.
  serve: ""
  # How browsers reach the gateway, such as https://example.net. `publish` and the dashboard build their links from it.
  publicUrl: ""
  # The domains whose subdomains are served. Each needs wildcard DNS records.
  domains: []
  service:
    type: ClusterIP
    annotations: {}
    # No pod is ready without a quorum. True keeps the gateway reachable then, but also sends requests to restarting pods.
    publishNotReadyAddresses: false

s3:
  # Serves the S3 API on port 9099, without TLS. Clients need a key from `tokens create ACCOUNT --s3`.
  enabled: false
  service:
    type: ClusterIP
    annotations: {}

metrics:
  # Serves Prometheus metrics on port 8888, without authentication.
  enabled: false
  serviceMonitor:
    # Requires the Prometheus Operator. Implies `metrics.enabled`.
    enabled: false
    labels: {}

nodeSelector: {}
tolerations: []
# Empty: prefer a different node for each peer.
affinity: {}
