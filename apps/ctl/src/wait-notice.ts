import type { Clock } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { StatusLine } from './status-line.ts'

const ON_TERMINAL_MS = 2_000
/** A script's log needs the notice only for a wait that is out of the ordinary. */
const IN_SCRIPT_MS = 10_000

/** Returns a function that awaits its argument. The first time that this takes long, it prints `text` on stderr. */
export function waitNotice(
  text: string,
  line = new StatusLine(),
  clock: Clock = systemClock,
): <T>(work: Promise<T>) => Promise<T> {
  let isSaid = false
  return (work) => {
    if (isSaid) return work
    const timer = clock.schedule(line.isVisible ? ON_TERMINAL_MS : IN_SCRIPT_MS, () => {
      isSaid = true
      line.print(text)
    })
    return work.finally(() => timer.cancel())
  }
}
