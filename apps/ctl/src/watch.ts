import { RestError } from '@cluster/rest-api/client'
import { ClientError } from './client-error.ts'
import { escapeStrings } from './format/escape.ts'
import { StatusLine } from './status-line.ts'

export const WATCH_HELP = `The pins move in the background, and this command only follows their progress: Ctrl-C and
--timeout stop the command, not the moves. It is safe to run the command again to resume
watching. If the work stalls, the command prints the cause and the fix, and keeps waiting.
The exit code is 0 only when the work is complete.`

const RESUME = 'the work may still be running: run the command again to watch it'

/** Whether an error only interrupted the progress stream, so that the work itself may still be running. */
const isInterruption = (err: unknown): err is RestError =>
  err instanceof RestError && (err.status === 0 || err.code === 'STOPPED' || err.code === 'NO_LEADER')

export interface ProgressView<T> {
  /** One line, which is updated in place on a terminal. */
  line(progress: T): string
  /**
   * Returns messages that are printed whenever they first appear or change, even if stderr is not a terminal. Empty
   * strings are skipped.
   */
  notices(progress: T): readonly string[]
  isFinal(progress: T): boolean
}

/** Shows a progress stream on stderr and returns its final item. Throws if the stream ends early. */
export async function watch<T>(stream: AsyncIterable<T>, view: ProgressView<T>): Promise<T> {
  const line = new StatusLine()
  let printed: readonly string[] = []
  let last: T | undefined
  try {
    for await (last of stream) {
      const notices = view.notices(escapeStrings(last)).filter((text) => text !== '')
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
  throw new ClientError('watching the progress', `the response ended before the work finished${reached}; ${RESUME}`)
}
