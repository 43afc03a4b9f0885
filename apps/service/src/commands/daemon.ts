import { once } from 'node:events'
import { Flags, UsageError } from '@cluster/cli'
import { withSignals } from '../daemon/signals.ts'
import { BaseCommand } from './base-command.ts'

export class Daemon extends BaseCommand {
  static override summary = 'Runs the IPFS Cluster peer'
  static override description = `
Runs the peer until it is stopped by SIGINT or SIGTERM.

On SIGHUP the peer reloads service.json and applies the changes. It logs
which changes need a restart. When run in a terminal, SIGHUP stops the peer.

--join makes the peer a member of a running raft cluster, with a token from
"ipfs-cluster-ctl peers invite". It copies the cluster secret and the shared settings,
including the API users. It needs no "init", but keeps the other settings of an
existing service.json.

--bootstrap joins the cluster of the given peers too, but copies nothing.

Neither flag has an effect on a member, so both can stay in a systemd unit file.

In crdt mode, --bootstrap connects to the given peers and trusts them for this run,
unless --no-trust is given. They do not trust this peer in return: see
consensus.crdt.trusted_peers.`

  static override flags = {
    upgrade: Flags.boolean({ char: 'u', description: 'no effect; accepted for compatibility' }),
    bootstrap: Flags.string({
      char: 'j',
      multiple: true,
      description: 'join a cluster providing a comma-separated list of existing peers multiaddress(es)',
    }),
    join: Flags.string({
      helpValue: 'TOKEN',
      description:
        'join a cluster with this token, or with "-", read it from stdin. Without a service.json, $CLUSTER_JOINTOKEN works too',
    }),
    leave: Flags.boolean({ char: 'x', hidden: true, description: 'remove peer from cluster on exit' }),
    stats: Flags.boolean({ description: 'enable stats collection' }),
    tracing: Flags.boolean({ description: 'send request traces to observations.tracing.otlp_endpoint' }),
    'no-trust': Flags.boolean({ description: 'with crdt: do not trust the peers given with --bootstrap' }),
  }

  run(): Promise<void> {
    return withSignals((stop, hangUp) => this.#run(stop, hangUp))
  }

  async #run(stop: AbortSignal, hangUp: EventTarget): Promise<void> {
    const { flags, argv } = await this.parse(Daemon)
    if (argv.some((word) => String(word).includes('join1_')))
      throw new UsageError('the argument is a join token. Fix: put --join before it')
    // Reject positional arguments. Such an argument is probably an address, and the user forgot `--bootstrap` before
    // it. Ignoring the address would start a new cluster instead of joining one.
    if (argv.length > 0)
      throw new UsageError(
        `daemon takes no arguments, got "${argv.join(' ')}". Fix: to join a cluster, use --bootstrap ADDRESS`,
      )
    const session = this.session(flags)
    session.logger.info('Initializing. For verbose output run with "-l debug". Please wait...')
    const { runDaemon } = await import('../daemon/run-daemon.ts')
    const { runPeer } = await import('../peer/run-peer.ts')
    const { leave, stats, tracing } = flags
    const bootstrap = flags.bootstrap?.length ? flags.bootstrap.join() : undefined
    if (flags.join !== undefined || session.env.CLUSTER_JOINTOKEN || session.env.CLUSTER_JOINTOKEN_FILE) {
      const { joinOnStart } = await import('../init/join-on-start.ts')
      const options = { session, token: flags.join, hasBootstrap: Boolean(bootstrap), say: this.say }
      // The process may exit in the middle of a join, because the next start continues it.
      if (!stop.aborted) await Promise.race([joinOnStart(options), once(stop, 'abort')])
      if (stop.aborted) return
    }
    await runDaemon(
      { session, bootstrap, noTrust: flags['no-trust'], leave, stats, tracing, stop, hangUp, say: this.say },
      runPeer,
    )
  }
}
