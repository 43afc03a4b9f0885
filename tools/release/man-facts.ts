type Table = Readonly<Record<string, string>>

/** The parts of each man page that the program's help does not have. */
export const MAN_FACTS: Readonly<Record<string, { environment: Table; files: Table; exitStatus: Table }>> = {
  'ipfs-cluster-service': {
    environment: {
      'CLUSTER_*': 'Override the keys of service.json, such as CLUSTER_SECRET or CLUSTER_RESTAPI_BASICAUTHCREDENTIALS.',
      'CLUSTER_ID, CLUSTER_PRIVATEKEY': 'Override identity.json.',
      GOLOG_LOG_FMT: 'The format of the log, such as json.',
      'OTEL_*': "If tracing is enabled, OpenTelemetry's variables override its endpoint, sampler and service name.",
    },
    files: {
      '~/.ipfs-cluster/': "The peer's directory, unless --config or IPFS_CLUSTER_PATH names another.",
      '~/.ipfs-cluster/service.json': 'The configuration, with the cluster secret.',
      '~/.ipfs-cluster/identity.json': "The peer's ID and private key.",
      '~/.ipfs-cluster/peerstore': 'The addresses of other peers.',
      '~/.ipfs-cluster/raft/': 'The raft log and the pinset.',
    },
    exitStatus: {
      0: 'Success, or the peer was stopped by SIGINT or SIGTERM.',
      1: 'A setting or an input file is missing or invalid, or doctor found a failure.',
      2: 'A flag, an argument or the reply to a prompt is invalid.',
      3: "Another process is using the peer's directory or identity.",
      4: 'The peer cannot join its cluster.',
      5: 'The first start found no quorum in time.',
      6: 'A disk is full, read-only or failing.',
      7: "The peer's data is corrupt or belongs to another cluster, or the peer was removed from its cluster.",
      8: "A port is in use, or a peer, IPFS or the configuration's source is unreachable.",
      9: 'The cluster rejected the request, or status found that the peer is not ready.',
      70: 'An internal error. Please report it, with the log.',
    },
  },
  'ipfs-cluster-ctl': {
    environment: {
      NO_COLOR: 'Turns off colours.',
      XDG_CONFIG_HOME: 'Replaces ~/.config in the paths below.',
    },
    files: {
      '~/.config/ipfs-cluster-ctl/contexts/': 'One file for each context, which may contain a password.',
      '~/.config/ipfs-cluster-ctl/current-context': 'The name of the context selected with "context use".',
    },
    exitStatus: {
      0: 'Success.',
      1: 'An error in the client, such as an invalid argument or an unreachable peer.',
      2: 'The peer answered with an error.',
      3: 'The command is unknown.',
      4: '"peers check" found that the peer is not safe to stop or wipe, or "health" has warnings.',
      5: '"health" found a critical issue.',
      6: 'What was stored, listed or restored lacks entries that could not be read or written.',
      62: 'The time for --wait ran out.',
    },
  },
  'ipfs-cluster-follow': {
    environment: {
      'CLUSTER_*':
        'Override the template and service.json, such as CLUSTER_PEERNAME or CLUSTER_IPFSHTTP_NODEMULTIADDRESS.',
      CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: 'The address of the REST API, instead of the socket.',
      IPFS_GATEWAY: 'The gateway that resolves a DNSLink name, instead of 127.0.0.1:8080.',
    },
    files: {
      '~/.ipfs-cluster-follow/NAME/':
        "A follower's directory, unless --config or IPFS_CLUSTER_PATH names another parent.",
      '~/.ipfs-cluster-follow/NAME/service.json': "The template's URL, and your own settings.",
      '~/.ipfs-cluster-follow/NAME/template.json': 'The template of the last start.',
      '~/.ipfs-cluster-follow/NAME/api-socket': 'The REST API of the running follower.',
    },
    exitStatus: {
      0: 'Success, or the follower was stopped by SIGINT or SIGTERM.',
      1: 'The follower is not initialized, or already is, or a setting or the template is invalid.',
      2: 'A flag or an argument is invalid.',
      3: "Another process is using the follower's directory or identity.",
      6: 'A disk is full, read-only or failing.',
      7: "The follower's data is corrupt.",
      8: 'A port is in use, or IPFS or the template is unreachable at the first start.',
      70: 'An internal error. Please report it, with the log.',
    },
  },
}
