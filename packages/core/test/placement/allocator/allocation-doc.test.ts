import { readFileSync } from 'node:fs'
import { isClusterError, type Metric } from '@cluster/interface'
import { SeededRandom } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { FailureDomains } from '../../../src/holdings/domains.ts'
import { allocate } from '../../../src/placement/allocator/allocate.ts'
import { BalancedAllocator } from '../../../src/placement/allocator/balanced.ts'

const PAGE = readFileSync(new URL('../../../../../docs/internals/allocation.md', import.meta.url), 'utf8').replaceAll(
  '`',
  '',
)
const peers = [...PAGE.matchAll(/^\| (\w) \| (\w+) \| (\d+) GB \|$/gm)]
const requests = [...PAGE.matchAll(/^\| (--\w.*?) \| (.*?) \|/gm)].map(([, flags = '', result]) => ({ flags, result }))

const VALID = { expire: 0n, valid: true, receivedAt: 0n }
const all = peers.flatMap(([, peer = '', region = '', free = '']): Metric[] => [
  { ...VALID, peer, name: 'tag:region', value: region, weight: 0n, partitionable: true },
  { ...VALID, peer, name: 'freespace', value: free, weight: BigInt(free), partitionable: false },
])

/** Returns the allocations for the given `pin add` flags, or the error code, formatted as in docs/internals/allocation.md. */
function outcomeOf(flags: string): string {
  const flag = (name: string) => new RegExp(`--${name} (\\S+)`).exec(flags)?.[1]
  const allocator = new BalancedAllocator(['tag:region', 'freespace'], new SeededRandom(1))
  const input = {
    replicationFactorMin: Number(flag('replication') ?? flag('rmin')),
    replicationFactorMax: Number(flag('replication') ?? flag('rmax')),
    members: peers.map(([, peer = '']) => peer),
    current: [],
    wanted: flag('allocations')?.split(',') ?? [],
    domains: () => new FailureDomains(new Map(peers.map(([, peer = '', region = '']) => [peer, [region]])), []),
    excluded: new Map(),
    metrics: Map.groupBy(all, ({ name }) => name),
  }
  try {
    return allocate(input, allocator).join(', ')
  } catch (err) {
    if (isClusterError(err, 'NOT_ENOUGH_PEERS')) return err.code
    throw err
  }
}

it('allocates the examples in docs/internals/allocation.md as documented', () => {
  expect(requests).toHaveLength(6)
  expect(requests.map(({ flags }) => ({ flags, result: outcomeOf(flags) }))).toEqual(requests)
})
