import { RestError } from '@cluster/rest-api/client'
import { ClientError } from './client-error.ts'
import { allVisible } from './format/visible.ts'
import { StatusLine } from './status-line.ts'

export const WATCH_HELP = `The cluster does the work, and this command only watches it: Ctrl-C and --timeout stop
the watching, not the work. Running it again is harmless, and watches again. Pins that
cannot move are printed with the reason, and it keeps waiting for them. The exit code
is 0 only when the work is complete.`

const RESUME = 'the cluster may still be at work: run the command again to watch it'

/** These failures end the watching, and not the work. */
const isInterruption = (err: unknown): err is RestError =>
  err instanceof RestError && (err.status === 0 || err.code === 'STOPPED' || err.code === 'NO_LEADER')

export interface ProgressView<T> {
  /** One line, which is updated in place on a terminal. */
  line(progress: T): string
  /** Texts that are printed whenever they appear or change, also if stderr is no terminal. Empty ones are left out. */
  notices(progress: T): readonly string[]
  isFinal(progress: T): boolean
}

/** Shows a stream of progress on stderr, and returns its final item. Throws if the stream ends before that. */
export async function watch<T>(stream: AsyncIterable<T>, view: ProgressView<T>): Promise<T> {
  const line = new StatusLine()
  let printed: readonly string[] = []
  let last: T | undefined
  try {
    for await (last of stream) {
      const notices = view.notices(allVisible(last)).filter((text) => text !== '')
      for (const text of notices.filter((text) => !printed.includes(text))) {
        line.clear()
        process.stderr.write(`${text}\n`)
      }
      printed = notices
      line.show(view.line(last))
    }
  } catch (err) {
    throw last !== undefined && isInterruption(err)
      ? new RestError(err.status, `${err.message}; ${RESUME}`, err.code, { cause: err })
      : err
  } finally {
    line.clear()
  }
  if (last !== undefined && view.isFinal(last)) return last
  const reached = last === undefined ? '' : ` (${view.line(last)})`
  throw new ClientError('watching the progress', `the peer's answer ended before the work did${reached}; ${RESUME}`)
}
