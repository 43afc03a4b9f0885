import { Flags, UsageError } from '@cluster/cli'
import { onSignals } from '../daemon/signals.ts'
import { EXIT } from '../exit-codes.ts'
import { BaseCommand } from './base-command.ts'

export class Daemon extends BaseCommand {
  static override summary = 'Runs the IPFS Cluster peer'
  static override description = `
Runs the peer until it is stopped by SIGINT or SIGTERM.

On SIGHUP the peer reads service.json again and applies the changes. The log
says which of them need a restart. On a terminal SIGHUP stops the peer.

--bootstrap makes it join the cluster of the given peers at its first start.
Once it is a member the flag does nothing, so it may stay in a unit file.`

  static override flags = {
    upgrade: Flags.boolean({ char: 'u', description: 'accepted for old scripts, does nothing' }),
    bootstrap: Flags.string({
      char: 'j',
      description: 'join a cluster providing a comma-separated list of existing peers multiaddress(es)',
    }),
    leave: Flags.boolean({ char: 'x', hidden: true, description: 'remove peer from cluster on exit' }),
    stats: Flags.boolean({ description: 'enable stats collection' }),
    tracing: Flags.boolean({ description: 'send traces of requests to observations.tracing.otlp_endpoint' }),
    'no-trust': Flags.boolean({ description: 'accepted for old scripts, does nothing' }),
  }

  async run(): Promise<void> {
    const stopping = new AbortController()
    const hangUp = new EventTarget()
    const isOnTerminal = process.stderr.isTTY === true
    // This must come first: a signal may come while the rest of the program is still being loaded.
    const ended = onSignals({
      stop: () => stopping.abort(),
      kill: () => process.exit(EXIT.config),
      write: (text) => process.stderr.write(text),
      ...(!isOnTerminal && { reload: () => void hangUp.dispatchEvent(new Event('reload')) }),
    })
    try {
      await this.#run(stopping.signal, hangUp)
    } finally {
      ended()
    }
  }

  async #run(stop: AbortSignal, hangUp: EventTarget): Promise<void> {
    const { flags, argv } = await this.parse(Daemon)
    // A user who forgets `--bootstrap` wants to join. Without this error, the peer would found its own cluster.
    if (argv.length > 0)
      throw new UsageError(`daemon takes no arguments, not "${argv.join(' ')}". Fix: to join write --bootstrap ADDRESS`)
    const session = this.session(flags)
    session.logger.info('Initializing. For verbose output run with "-l debug". Please wait...')
    const { runDaemon } = await import('../daemon/run-daemon.ts')
    const { runPeer } = await import('../peer/run-peer.ts')
    const { bootstrap, leave, stats, tracing } = flags
    await runDaemon({ session, bootstrap, leave, stats, tracing, stop, hangUp, say: this.say }, runPeer)
  }
}
