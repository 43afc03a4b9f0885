import { ADMIN_ACCOUNT, type PinRequest } from '@cluster/interface'
import { ClientError } from './client-error.ts'
import type { Session } from './commands/base-command.ts'
import { quoted } from './pin-names.ts'
import { unlessGone } from './unless-gone.ts'
import { waitForRequest } from './wait.ts'

/**
 * Waits until a version is pinned or, once it has been released, a newer one. Returns the one that is pinned. Throws
 * like `waitForRequest`. If the version's `createdAt` is unknown, pass that of the version before it.
 */
export async function waitForName(
  { client, caller }: Pick<Session, 'client' | 'caller'>,
  { id, name, createdAt }: Pick<PinRequest, 'id' | 'name' | 'createdAt'>,
  timeoutMs: number,
): Promise<PinRequest> {
  let after = createdAt
  const pinned = await waitForRequest(client, { id }, timeoutMs, async (signal) => {
    const own = await client.request(id, { signal }).catch(unlessGone)
    after = own?.createdAt ?? after
    if (own !== undefined) return own
    // An administrator's search covers all accounts.
    const account = (await caller())?.account?.name ?? ADMIN_ACCOUNT
    const { requests } = await client.requests({ name, after, limit: 1_000 }, { signal })
    const newer = requests.filter((other) => other.account === account && other.keep !== undefined)
    const successor = newer.find(({ status }) => status === 'pinned') ?? newer[0]
    if (successor !== undefined) return successor
    throw new ClientError(
      'waiting for pin status',
      `another command has removed this version of ${quoted(name)}. Fix: if it is still wanted, run this one again`,
    )
  })
  if (pinned.id !== id)
    process.stderr.write(`a newer version of ${quoted(name)} has already replaced this one: ${pinned.cid}\n`)
  return pinned
}
