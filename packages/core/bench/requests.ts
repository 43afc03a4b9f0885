import { hash } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { type Command, queryRequests } from '@cluster/accounts'
import { PinState } from '@cluster/consensus-raft'
import type { RequestQuery } from '@cluster/interface'
import { levelStores } from '@cluster/pinset'
import { silentLogger, systemClock } from '@cluster/runtime'
import { checkRecords, cidOf } from '@cluster/testkit'

/**
 * Compares queries on a store with many pinned requests and on one with 10,000, each over 1,000 accounts. The queries
 * alternate between the stores and go through all accounts, so that no cache of rows helps.
 * `pnpm bench accounts [--requests N]`
 */
const { values } = parseArgs({ options: { requests: { type: 'string', default: '1000000' } }, strict: false })
const ACCOUNTS = 1_000
const FEW = 10_000
const BATCH = 500

await using cleanup = new AsyncDisposableStack()

function commandsOf(n: number): readonly Command[] {
  const target = { id: hash('md5', `${n}`), account: `a${n % ACCOUNTS}`, replicationFactorMin: -1 }
  const options = { name: `pin-${n}`, metadata: {}, origins: [], mode: 'recursive', replicationFactorMax: -1 } as const
  const request = { ...target, ...options, cid: cidOf(`${n}`), createdAt: n + 1 }
  return [
    { type: 'put', how: 'create', request, allocations: [] },
    { type: 'report', ...target, status: 'pinned', size: 1_000 },
  ]
}

async function storeWith(requests: number): Promise<PinState> {
  const folder = await mkdtemp(join(tmpdir(), 'bench-requests-'))
  cleanup.defer(() => rm(folder, { recursive: true }))
  const open = () => PinState.open({ stores: levelStores(folder), clock: systemClock, logger: silentLogger })
  const filling = await open()
  const account = (n: number): Command => ({ type: 'account', account: { name: `a${n}`, createdAt: 1, quota: {} } })
  await filling.load(Array.from({ length: ACCOUNTS }, (_, n) => account(n)))
  for (let from = 0; from < requests; from += BATCH)
    await filling.load(Array.from({ length: BATCH }, (_, i) => commandsOf(from + i)).flat())
  await filling.close()
  const state = await open()
  cleanup.defer(() => state.close())
  return state
}

const QUERIES: Readonly<Record<string, (n: number) => readonly [RequestQuery, found: number]>> = {
  'a page of 10, with the count': () => [{ limit: 10, statuses: ['pinned'], withCount: true }, 10],
  'a search by name': (n) => [{ name: `pin-${5 * ACCOUNTS + n}` }, 1],
  'a search that finds nothing': () => [{ name: 'none' }, 0],
}

async function* requestsIn({ rows }: PinState) {
  for (let n = 0; n < ACCOUNTS; n++) {
    let cursor: string | undefined
    do {
      const { requests, next } = await queryRequests(rows, [`a${n}`], { cursor, limit: 1_000 })
      for (const { createdAt, account, name, cid, status } of requests)
        yield [createdAt - 1, [account, name, cid, status]] as const
      cursor = next
    } while (cursor !== undefined)
  }
}

const sizes = [Math.ceil(Number(values.requests) / BATCH) * BATCH, FEW]
const stores = await Array.fromAsync(sizes, storeWith)
for (const [what, queryOf] of Object.entries(QUERIES)) {
  const times = stores.map((): number[] => [])
  for (let i = 0; i < 5 * ACCOUNTS; i++)
    for (const [store, { rows }] of stores.entries()) {
      const [query, found] = queryOf(i % ACCOUNTS)
      const from = performance.now()
      const { requests } = await queryRequests(rows, [`a${i % ACCOUNTS}`], query)
      times[store]?.push(performance.now() - from)
      if (requests.length !== found) throw new Error(`${what} found ${requests.length} requests, not ${found}`)
    }
  const [many = 0, few = 0] = times.map((all) => all.sort((a, b) => a - b)[all.length >> 1])
  console.log(`${what}: ${many.toFixed(2)} ms against ${few.toFixed(2)} ms, ratio ${(many / few).toFixed(2)}`)
}
const at = (n: number) => [`a${n % ACCOUNTS}`, `pin-${n}`, cidOf(`${n}`), 'pinned']
for (const [i, store] of stores.entries())
  await checkRecords('the store', { count: sizes[i] ?? 0, at }, requestsIn(store))
