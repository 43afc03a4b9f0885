const STOPPING = ['SIGINT', 'SIGTERM'] as const

const BANNER = `


${'!'.repeat(73)}
Shutdown is taking too long! Press Ctrl-c again to manually kill cluster.
Note that this may corrupt the local cluster state.
${'!'.repeat(73)}


`

export interface SignalSteps {
  stop(): void
  /** Ends the process at once. */
  kill(): void
  write(text: string): void
  /** Called on SIGHUP. Without `reload`, SIGHUP stops the peer, since it then means that the terminal was closed. */
  reload?(): void
}

/**
 * The first signal stops the peer properly, the third one at once (docs/go/cli.md#signals). SIGHUP lets the peer read
 * its configuration again. Gives the function that removes the signal handlers.
 */
export function onSignals({ stop, kill, write, reload }: SignalSteps): () => void {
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
  for (const signal of STOPPING) process.on(signal, handle)
  process.on('SIGHUP', onHangUp)
  return () => {
    for (const signal of STOPPING) process.off(signal, handle)
    process.off('SIGHUP', onHangUp)
  }
}
