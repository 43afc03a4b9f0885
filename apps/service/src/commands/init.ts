import { Args, Flags } from '@cluster/cli'
import { BaseCommand } from './base-command.ts'

export class Init extends BaseCommand {
  static override summary = 'Creates a configuration and generates an identity'
  static override description = `
Writes service.json, identity.json (unless it exists) and peerstore to the
configuration directory, plus service.schema.json for completion in editors.

With a source URL, service.json only contains that URL, and the configuration is
fetched from it on every start.

A cluster secret is generated unless CLUSTER_SECRET is set or --custom-secret
prompts for one. All peers of a cluster need the same secret. Values from
CLUSTER_* environment variables are written to the file.

--join makes this peer a new member of a running raft cluster. It exchanges a token from
"ipfs-cluster-ctl peers invite" for the cluster secret and the shared
settings. "daemon" then joins that cluster. If the token is refused, nothing is
written. The peer gets the same kind of IPFS node as the inviting peer, unless
--ipfs, or a CLUSTER_IPFSHTTP_* or CLUSTER_EMBEDDED_* variable, selects one.

--peers fills the peerstore with the given multiaddresses, and
consensus.raft.init_peerset or consensus.crdt.trusted_peers with their peer ids.
Without it, a crdt peer trusts all peers that have the secret.

When peers must know each other's ids in advance, for example in containers,
derive their identities from a shared seed and a per-peer index. With
--bootstrap-expect N, the peers with indexes 0 to N-1 form a cluster on their
first start. --peers may then omit the peer ids, if it lists the addresses in
index order.
The cluster secret is also derived from the seed unless CLUSTER_SECRET is set.
Keep the seed secret: it yields the private key of every peer.

--force overwrites an existing configuration with default values. The identity
is kept: to get a new one, run "reset". So is the cluster secret, unless you give
another.`

  static override args = {
    source: Args.string({
      name: 'http-source-url',
      description: 'URL of a remote configuration',
    }),
  }

  static override flags = {
    consensus: Flags.string({
      default: 'raft',
      env: 'IPFS_CLUSTER_CONSENSUS',
      helpValue: ['raft', 'crdt'],
      description: "select consensus: 'raft' or 'crdt'",
    }),
    datastore: Flags.string({
      default: 'pebble',
      helpValue: ['pebble', 'badger', 'badger3', 'leveldb'],
      description: 'with crdt: the datastore section to write, which only the Go implementation uses',
    }),
    ipfs: Flags.string({
      helpValue: ['kubo', 'embedded'],
      description:
        "IPFS node of this peer: 'kubo' (a separate daemon) or 'embedded' (in-process) (default: kubo; with --join, the same as the inviting peer)",
    }),
    network: Flags.string({
      helpValue: ['private', 'fetching', 'public'],
      description:
        "use an embedded node that is 'private' (keeps to the cluster), 'fetching' (also pins from the IPFS network) or 'public' (also announces and serves its pins) (default with --ipfs embedded: fetching; with --join, the same as the inviting peer)",
    }),
    'custom-secret': Flags.boolean({
      char: 's',
      description: 'prompt for the cluster secret (when no source specified)',
    }),
    join: Flags.string({
      helpValue: 'TOKEN',
      description:
        'join a cluster with a token from "ipfs-cluster-ctl peers invite". With "-", read the token from stdin, which keeps it out of the process list and the shell history [$CLUSTER_JOINTOKEN]',
    }),
    peers: Flags.string({
      env: 'IPFS_CLUSTER_PEERS',
      description: 'comma-separated list of multiaddresses to init with',
    }),
    'identity-seed': Flags.string({
      env: 'CLUSTER_IDENTITYSEED',
      description:
        'seed (at least 32 characters) from which the identity is derived. Prefer the environment variable: other users can see flags in the process list',
    }),
    'identity-index': Flags.string({
      env: 'CLUSTER_IDENTITYINDEX',
      description: 'index of this peer among the peers that share the seed, starting at 0',
    }),
    'bootstrap-expect': Flags.string({
      env: 'CLUSTER_BOOTSTRAPEXPECT',
      description: 'number of peers sharing the seed that form the initial cluster',
    }),
    randomports: Flags.boolean({ description: 'configure random ports to listen on instead of defaults' }),
    force: Flags.boolean({ char: 'f', description: 'overwrite configuration without prompting' }),
  }
  static override strict = true

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Init)
    const { initialise } = await import('../init/initialise.ts')
    await initialise({
      session: this.session(flags),
      source: args.source,
      consensus: flags.consensus,
      datastore: flags.datastore,
      ipfs: flags.ipfs,
      network: flags.network,
      customSecret: flags['custom-secret'],
      join: flags.join,
      peers: flags.peers,
      seed: {
        seed: flags['identity-seed'],
        index: flags['identity-index'],
        expect: flags['bootstrap-expect'],
      },
      randomPorts: flags.randomports,
      say: (text) => this.say(text),
      input: process.stdin,
      output: process.stdout,
    })
  }
}
