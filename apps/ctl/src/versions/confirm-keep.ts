/** The confirmation that a lower `--keep` needs (docs/reference/retention.md#changing-a-policy). */

import { assertReleasesNoMore, parseRetention, retentionOf } from '@cluster/accounts/versions'
import { Flags } from '@cluster/cli'
import { isClusterError, type PinRequest } from '@cluster/interface'
import { ClientError } from '../client-error.ts'
import { terminalConfirm } from '../confirm.ts'
import { escapeError } from '../format/escape.ts'
import { countOf } from '../format/human.ts'
import { quoted } from '../pin-names.ts'

export const yesFlag = {
  yes: Flags.boolean({ char: 'y', description: 'Do not ask before a lower --keep unpins versions' }),
}

export interface KeepRequest {
  readonly keep?: number | string | undefined
  readonly yes: boolean
  /** That of the new version, if it is known. */
  readonly cid?: string | undefined
  readonly readsStdin?: boolean
}

/**
 * Returns the option that confirms `keep` to the peer. The peer enforces the rule, but its refusal comes too late to
 * ask, since a stream can be read only once, and a peer of 2.0.0 does not refuse. Throws ClientError.
 */
export async function confirmKeep(
  versions: readonly PinRequest[],
  { keep = 'inherit', yes, cid, readsStdin = false }: KeepRequest,
): Promise<{ readonly isConfirmed?: true }> {
  if (keep === 'inherit') return {}
  if (yes) return { isConfirmed: true }
  if (versions[0] === undefined) return {}
  try {
    const { name } = versions[0]
    assertReleasesNoMore({
      name,
      versions,
      from: retentionOf(versions),
      to: parseRetention(keep),
      cid,
      nowMs: Date.now(),
    })
    return {}
  } catch (err) {
    if (!isClusterError(err, 'KEEP_UNCONFIRMED')) throw err
    const confirm = terminalConfirm({ readsStdin })
    if (confirm === undefined) throw new ClientError('', escapeError(err.message))
    const { name, from, to, count, total } = err.data
    const question = `Keep ${to} in place of ${from}, and unpin ${count} of ${countOf(total, 'version')} of ${quoted(name)}?`
    if (!(await confirm(question))) throw new ClientError('', 'cancelled: nothing was changed')
    return { isConfirmed: true }
  }
}
