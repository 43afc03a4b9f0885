import { Flags, UsageError } from '@cluster/cli'
import { withSignals } from '../daemon/signals.ts'
import { BaseCommand } from './base-command.ts'

export class Daemon extends BaseCommand {
  static override summary = 'Runs the IPFS Cluster peer'
  static override description = `
Runs the peer until it is stopped by SIGINT or SIGTERM.

On SIGHUP the peer reloads service.json and applies the changes. It logs
which changes need a restart. When run in a terminal, SIGHUP stops the peer.

--bootstrap makes the peer join the cluster of the given peers on its first start.
The flag has no effect on a member, so it can stay in a systemd unit file.

In crdt mode, --bootstrap connects to the given peers and trusts them for this run,
unless --no-trust is given. They do not trust this peer in return: see
consensus.crdt.trusted_peers.`

  static override flags = {
    upgrade: Flags.boolean({ char: 'u', description: 'no effect; accepted for compatibility' }),
    bootstrap: Flags.string({
      char: 'j',
      description: 'join a cluster providing a comma-separated list of existing peers multiaddress(es)',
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
    const { bootstrap, leave, stats, tracing } = flags
    await runDaemon(
      { session, bootstrap, noTrust: flags['no-trust'], leave, stats, tracing, stop, hangUp, say: this.say },
      runPeer,
    )
  }
}
