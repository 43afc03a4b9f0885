import { EXIT } from '../exit-codes.ts'

const STOP_SIGNALS = ['SIGINT', 'SIGTERM'] as const

const BANNER = `


${'!'.repeat(73)}
Shutdown is taking too long! Press Ctrl-c again to manually kill cluster.
Note that this may corrupt the local cluster state.
${'!'.repeat(73)}


`

export interface SignalActions {
  stop(): void
  /** Exits the process immediately. */
  kill(): void
  write(text: string): void
  /** Called on SIGHUP. If omitted, SIGHUP is taken to mean that the terminal was closed, and stops the peer. */
  reload?: (() => void) | undefined
}

/**
 * Installs the signal handlers, and returns a function that removes them. The first stop signal shuts the peer down
 * gracefully, and the third exits the process immediately (docs/internals/go/cli.md#signals). SIGHUP reloads the configuration.
 */
export function onSignals({ stop, kill, write, reload }: SignalActions): () => void {
  let count = 0
  const handle = () => {
    count++
    if (count === 1) stop()
    else if (count === 2) write(BANNER)
    else {
      write('exiting cluster NOW')
      kill()
    }
  }
  const onHangUp = reload ?? handle
  for (const signal of STOP_SIGNALS) process.on(signal, handle)
  process.on('SIGHUP', onHangUp)
  return () => {
    for (const signal of STOP_SIGNALS) process.off(signal, handle)
    process.off('SIGHUP', onHangUp)
  }
}

/**
 * Runs a peer's command. `stop` aborts on a stop signal, and `hangUp` emits `reload`. Load the rest of the program inside
 * `run`, because a signal may arrive meanwhile.
 */
export async function withSignals<T>(run: (stop: AbortSignal, hangUp: EventTarget) => Promise<T>): Promise<T> {
  const stopping = new AbortController()
  const hangUp = new EventTarget()
  const isOnTerminal = process.stderr.isTTY === true
  const removeHandlers = onSignals({
    stop: () => stopping.abort(),
    kill: () => process.exit(EXIT.config),
    write: (text) => process.stderr.write(text),
    reload: isOnTerminal ? undefined : () => void hangUp.dispatchEvent(new Event('reload')),
  })
  try {
    return await run(stopping.signal, hangUp)
  } finally {
    removeHandlers()
  }
}
