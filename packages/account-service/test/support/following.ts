import type { ClusterApi } from '@cluster/interface'
import { ADMIN_ACCOUNT, type ResolvedName, type ResolveNameOptions } from '@cluster/interface'
import { cidOf, FakeIpfs } from '@cluster/testkit'
import { until } from '@cluster/testkit/harness'
import { expect } from 'vitest'
import { ALL } from './accounts.ts'

export const PATH = '/ipns/docs.example'
export const name = 'docs'
export const cid = (n: number) => cidOf(`version ${n}`)
export const record = (n: number, sequence = n): ResolvedName => ({
  cid: cid(n),
  records: [{ key: 'k51', sequence: BigInt(sequence) }],
})

export class NamingIpfs extends FakeIpfs {
  answer = async (): Promise<ResolvedName> => record(1)
  /** Lookups of another path, which tell that a round has passed. */
  rounds = 0
  maySearch: ResolveNameOptions['maySearch']

  async resolveName(path: string, options?: ResolveNameOptions): Promise<ResolvedName> {
    this.maySearch = options?.maySearch
    if (path === PATH) return this.answer()
    this.rounds++
    return record(0)
  }
}

/** Has the named pin `docs` follow `PATH`, and waits until its first version is pinned. */
export async function follow(cluster: Pick<ClusterApi, 'viewOf'>, ipfs: NamingIpfs, keep: number) {
  const { requests } = cluster.viewOf(ADMIN_ACCOUNT, ALL)
  const versions = async () => (await requests.list({ name })).requests
  const cids = async () => (await versions()).map((version) => version.cid)
  const pinned = () => until(async () => expect((await versions())[0]?.status).toBe('pinned'))
  const rounds = async () => {
    const goal = ipfs.rounds + 4
    await until(async () => expect(ipfs.rounds).toBeGreaterThan(goal))
  }
  const publish = (n: number, sequence?: number) => {
    ipfs.answer = async () => record(n, sequence)
    return rounds()
  }
  await requests.follow?.('/ipns/other.example', { name: 'other' })
  const options = { name, metadata: { team: 'a' }, replicationFactorMin: 1, replicationFactorMax: 2 }
  await requests.follow?.(PATH, options, { keep })
  await pinned()
  return { requests, options, versions, cids, pinned, rounds, publish }
}
