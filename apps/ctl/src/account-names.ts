/** Tells an administrator that a name belongs to an account. */

import { ADMIN_ACCOUNT, type RequestQuery } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import type { Session } from './commands/base-command.ts'
import { escapeForTerminal } from './format/escape.ts'
import { shellWord } from './format/shell.ts'

const REQUESTS_MAX = 1_000
const ACCOUNTS_MAX = 5
const TIMEOUT_MS = 2_000

/** Says which accounts have a matching name, if any. An account gets no advice, and the peer would show it nothing of others. */
export async function accountAdvice(
  { client, caller }: Pick<Session, 'client' | 'caller'>,
  query: Pick<RequestQuery, 'name' | 'match'>,
): Promise<string | undefined> {
  try {
    if (((await caller())?.account?.name ?? ADMIN_ACCOUNT) !== ADMIN_ACCOUNT) return undefined
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    const { requests } = await client.requests({ ...query, limit: REQUESTS_MAX }, { signal })
    const names = new Map(requests.map(({ account, name }) => [account, name]))
    names.delete(ADMIN_ACCOUNT)
    const lines = [...names].slice(0, ACCOUNTS_MAX).map(([account, name]) => {
      const fact = `The account ${JSON.stringify(account)} has the name ${JSON.stringify(name)}`
      return escapeForTerminal(`${fact}: add --account ${shellWord(account)}`)
    })
    if (names.size > ACCOUNTS_MAX) lines.push('So have other accounts: "requests ls" searches them all.')
    return lines.join('\n') || undefined
  } catch (err) {
    // Advice must not replace the result that it belongs to, and not every cluster has accounts.
    if (!(err instanceof RestError)) throw err
    return undefined
  }
}
