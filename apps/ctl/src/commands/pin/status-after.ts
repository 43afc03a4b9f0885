import type { Pin } from '@cluster/interface'
import { type Codec, ROUTES } from '@cluster/interface/api'
import { RestError, type WhoAmI } from '@cluster/rest-api/client'
import { ClientError } from '../../client-error.ts'
import { escapeForTerminal } from '../../format/escape.ts'
import { pinText, statusText } from '../../format/text.ts'
import { StatusLine } from '../../status-line.ts'
import { noteSkipped, settledStatus, type WaitOptions, waitForStatus } from '../../wait.ts'
import type { Session } from '../base-command.ts'

export interface StatusAfter {
  /** The codec for the pin in the response. */
  codec: Codec<Pin>
  target: WaitOptions['target']
  flags: { 'no-status': boolean; wait: boolean; 'wait-limit': number; 'wait-timeout': number }
}

/** Prints the result of a pin command: the pin or its status. Waits first if `--wait` is set. */
export async function printAfter({ client, out }: Session, pin: Pin, { codec, target, flags }: StatusAfter) {
  const { 'wait-limit': limit, 'wait-timeout': timeoutMs } = flags
  const options = { cid: pin.cid, mode: pin.mode, target, limit, minimum: pin.replicationFactorMin, timeoutMs }
  const waited = flags.wait ? await waitWithProgress(client, options) : undefined
  const status = flags['no-status']
    ? undefined
    : (waited ?? (await settledStatus(client, options).catch(unlessForbidden)))
  if (status === undefined) out.value(pin, codec, pinText)
  else out.value(status, ROUTES.statusAll.answer.codec, statusText)
}

/** A token may be allowed to write, but not to read the status. The write has succeeded all the same. */
function unlessForbidden(err: unknown): undefined {
  if (!(err instanceof RestError && err.code === 'SCOPE_MISSING')) throw err
}

/** Call this before a write that is useless without the reads that follow it. `what` needs these reads. */
export async function requireReadScope({ caller }: Session, what: string): Promise<WhoAmI | undefined> {
  const who = await caller()
  if (who === undefined || who.isAdministrator || who.scopes.includes('read')) return who
  throw new ClientError('', `${what} needs a token with the scope "read", so nothing was changed`)
}

/** Waits until enough peers report the target status, and shows the progress on a terminal. */
export async function waitWithProgress(client: Session['client'], options: WaitOptions) {
  const line = new StatusLine()
  let hasWarned = false
  const onProgress = (reached: number, wanted: number, fault?: string) => {
    if (fault !== undefined && !hasWarned) {
      hasWarned = true
      line.clear()
      process.stderr.write(`warning: waiting for ${escapeForTerminal(fault)}\n`)
    }
    line.show(`${options.target} on ${reached} of ${wanted} peers`)
  }
  const info = await waitForStatus(client, { ...options, onProgress }).finally(() => line.clear())
  noteSkipped(info)
  return info
}
