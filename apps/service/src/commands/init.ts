import { Args, Flags } from '@cluster/cli'
import { BaseCommand } from './base-command.ts'

export class Init extends BaseCommand {
  static override summary = 'Creates a configuration and generates an identity'
  static override description = `
Writes service.json, identity.json (unless there is one) and peerstore to the
configuration folder, and service.schema.json for editors of service.json.

With a source URL, service.json only holds that URL, and the configuration is
fetched from there at every start.

A cluster secret is generated, unless CLUSTER_SECRET has one or --custom-secret
asks for it. All peers of a cluster need the same secret. CLUSTER_* variables
are written to the file.

--peers fills the peerstore with the given multiaddresses, and
consensus.raft.init_peerset with their peer ids.

Peers that are to know each other before any of them exists, in containers for
instance, take their identities from a seed, the same on all, and an index, which
each has for itself. With --bootstrap-expect N those of the indexes 0 to N-1 form
a cluster at their first start, and --peers may give their addresses in that
order without ids. The cluster secret follows from the seed as well, unless
CLUSTER_SECRET has one. The seed gives the keys of every peer.

--force overwrites an existing configuration with default values. The identity
is kept: for a new one remove identity.json first, and clean the raft state.`

  static override args = {
    source: Args.string({
      name: 'http-source-url',
      description: 'URL of a configuration to follow',
    }),
  }

  static override flags = {
    consensus: Flags.string({ default: 'raft', description: "select consensus: 'raft'" }),
    datastore: Flags.string({ default: 'pebble', hidden: true, description: 'accepted for Go scripts; raft has none' }),
    ipfs: Flags.string({
      default: 'kubo',
      description: "IPFS node of this peer: 'kubo' (a daemon beside it) or 'embedded' (inside of it)",
    }),
    'custom-secret': Flags.boolean({
      char: 's',
      description: 'prompt for the cluster secret (when no source specified)',
    }),
    peers: Flags.string({ description: 'comma-separated list of multiaddresses to init with' }),
    'identity-seed': Flags.string({
      env: 'CLUSTER_IDENTITYSEED',
      description: 'text of 32 characters or more to derive the identity from; others see it in a list of processes',
    }),
    'identity-index': Flags.string({
      env: 'CLUSTER_IDENTITYINDEX',
      description: 'number of this peer among those of the seed, from 0 on',
    }),
    'bootstrap-expect': Flags.string({
      env: 'CLUSTER_BOOTSTRAPEXPECT',
      description: 'number of peers of the seed that form the cluster at their first start',
    }),
    randomports: Flags.boolean({ description: 'configure random ports to listen on instead of defaults' }),
    force: Flags.boolean({ char: 'f', description: 'overwrite configuration without prompting' }),
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Init)
    const { initialise } = await import('../init/initialise.ts')
    await initialise({
      session: this.session(flags),
      source: args.source,
      consensus: flags.consensus,
      datastore: flags.datastore,
      ipfs: flags.ipfs,
      customSecret: flags['custom-secret'],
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
