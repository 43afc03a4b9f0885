import { ALL, account, cidsOf, reaches } from '@cluster/account-service/harness'
import { type BulkChange, nanosOf, PinKey, pinOf, requestersOf, TrackerStatus } from '@cluster/interface'
import { cidOf, each, flat } from '@cluster/testkit'
import { now, until } from '@cluster/testkit/harness'
import { describe, expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'

const [a, b, c] = ['a', 'b', 'c'].map(cidOf) as [string, string, string]

describe('a CID that several parties pin', () => {
  it('keeps the name of each, and stays until the last has unpinned it', async () => {
    const { cluster, ipfs } = await virtualPeer()
    const [alice, bob] = [await account(cluster, 'alice'), await account(cluster, 'bob')]
    await alice.pin(pinOf(a, { name: 'hers' }))
    await cluster.pin(pinOf(a, { name: 'own' }))
    await bob.pin(pinOf(a, { name: 'his' }))
    const names = [alice, bob, cluster].map(async (api) => (await api.pinGet(a)).name)
    expect(await Promise.all(names)).toEqual(['hers', 'his', 'own'])
    await alice.unpin(a)
    expect(requestersOf(await cluster.unpin(a))).toEqual(['bob'])
    await expect(cluster.unpin(a)).rejects.toMatchObject({ code: 'PIN_REQUESTED', data: { accounts: ['bob'] } })
    await until(() => ipfs.pinned.has(a))
    expect(ipfs.journal).not.toContain(`unpin ${a}`)
    await bob.unpin(a)
    await until(() => !ipfs.pinned.has(a))
  })

  it("outlives the expiry of the administrator's pin, and ends with that of the request", async () => {
    const { cluster } = await virtualPeer({ settings: { cluster: { stateSyncIntervalMs: 20 } } })
    const alice = await account(cluster, 'alice')
    await alice.pin(pinOf(a))
    await cluster.pin(pinOf(a, { name: 'own', expireAt: nanosOf(now() + 1_000) }))
    await until(async () => expect((await cluster.pinGet(a)).name).toBe(''))
    await flat(alice.editPins?.({ cids: [a] }, { expireAt: nanosOf(now() + 200) }))
    await until(async () => expect(await cidsOf(cluster)).toEqual([]))
    expect(await flat(alice.history?.())).toMatchObject([{ command: 'expire' }, { change: 'overwrite' }])
  })
})

describe('an account', () => {
  it('gets the same answers for the CID of another as for one that nobody has', async () => {
    const { cluster } = await virtualPeer()
    const [alice, bob] = [await account(cluster, 'alice'), await account(cluster, 'bob')]
    const { id } = await alice.requests.create({ cid: a, name: 'secret' })
    await reaches(alice, id, 'pinned')
    const probes = (cid: string) =>
      Promise.allSettled([
        bob.pinGet(cid),
        bob.status(cid).then(({ peerMap }) => [...peerMap]),
        bob.unpin(cid),
        bob.dagAt?.(`/ipfs/${cid}`),
        bob.pinDryRun(pinOf(cid)).then((pin) => ({ ...pin, cid: '', timestamp: 0n })),
      ]).then((all) => all.map((each) => (each.status === 'rejected' ? each.reason.code : each.value)))
    expect(await probes(a)).toEqual(await probes(b))
    await reaches(bob, (await bob.requests.create({ cid: c })).id, 'pinned')
    const compared = flat(bob.entriesAt?.(`/ipfs/${c}`, { base: `/ipfs/${a}` }))
    await expect(compared).rejects.toMatchObject({ code: 'PIN_NOT_FOUND' })
    const created = async (cid: string) => ({ ...(await bob.requests.create({ cid })), cid: '', id: '', createdAt: 0 })
    expect(await created(a)).toEqual(await created(b))
    await expect(bob.requests.remove(id)).rejects.toMatchObject({ code: 'REQUEST_NOT_FOUND' })
    await alice.unpin(a)
    expect(await flat(bob.history?.())).toEqual([])
    const [{ operation = '' } = {}] = await flat(alice.history?.())
    await expect(flat(bob.undo?.(operation))).rejects.toMatchObject({ code: 'OPERATION_NOT_FOUND' })
  })

  it('follows only its own events', async () => {
    const { cluster } = await virtualPeer()
    const [alice, bob] = [await account(cluster, 'alice'), await account(cluster, 'bob')]
    const since = cluster.stateAge().appliedIndex
    await bob.pin(pinOf(a))
    await cluster.pin(pinOf(b))
    await alice.pin(pinOf(a, { name: 'hers' }))
    await alice.unpin(a)
    const seen = []
    for await (const changes of alice.changes({ since })) if (seen.push(...changes) >= 2) break
    expect(seen).toMatchObject([
      { type: 'pin', pin: { name: 'hers' } },
      { type: 'unpin', cid: a },
    ])
  })

  it('cannot shorten a request with a token that may not unpin', async () => {
    const { cluster } = await virtualPeer()
    await (await account(cluster, 'alice')).pin(pinOf(a, { name: 'hers' }))
    const job = cluster.viewOf('alice', ['pin'])
    const pin = await job.pin(pinOf(a, { expireAt: nanosOf(now() + 1_000) }))
    expect(pin.expireAt).toBeUndefined()
    expect(await cluster.viewOf('alice', ALL).pinGet(a)).toMatchObject({ name: 'hers', expireAt: undefined })
    const lines = async function* () {
      yield { type: 'unpin', cid: a } as const
    }
    expect(await flat(job.bulk?.(lines()))).toMatchObject([{ code: 'SCOPE_MISSING' }])
    expect(await cidsOf(cluster.viewOf('alice', ALL))).toEqual([a])
  })

  it('sees a failure without the words of the peer, and the request recovers', async () => {
    const { cluster, ipfs } = await virtualPeer()
    const alice = await account(cluster, 'alice')
    ipfs.failingPins.set(a, new Error('dial 10.0.0.7 failed'))
    const { id } = await alice.requests.create({ cid: a })
    await reaches(alice, id, 'failed')
    const [status] = (await alice.status(a)).peerMap.values()
    expect(status).toMatchObject({ status: TrackerStatus.pinError, error: expect.not.stringContaining('10.0.0.7') })
    ipfs.heal()
    await cluster.recover(a)
    await reaches(alice, id, 'pinned')
  })
})

it('unpinning an upload leaves the named pin that it was deployed as', async () => {
  const { cluster } = await virtualPeer()
  const alice = await account(cluster, 'alice')
  const { id } = await alice.requests.set({ cid: a, name: 'site' })
  const inBulk = () => flat(alice.bulk?.(each<BulkChange>([{ type: 'unpin', cid: a }])))
  await alice.pin(pinOf(a))
  expect((await alice.unpin(a)).metadata[PinKey.versionOf]).toBe('site')
  await alice.pin(pinOf(a))
  expect(await inBulk()).toMatchObject([{ change: 'remove', what: 'version of a named pin', error: '' }])
  await expect(alice.unpin(a)).rejects.toThrow(`pin rm NAME --cid ${a}`)
  expect(await inBulk()).toMatchObject([{ change: 'keep', what: 'version of a named pin' }])
  expect((await alice.requests.list({})).requests).toMatchObject([{ id }])
})

describe('a new version', () => {
  it('of a request takes the old one along if it is removed early, and one undo restores both', async () => {
    const { cluster, ipfs } = await virtualPeer()
    const alice = await account(cluster, 'alice')
    const old = await alice.requests.create({ cid: a })
    ipfs.stuck.add(b)
    await alice.requests.remove((await alice.requests.replace(old.id, { cid: b })).id)
    await until(async () => expect(await cidsOf(cluster)).toEqual([]))
    const operations = await alice.operations?.()
    expect(operations).toMatchObject([{ command: 'unpin', unpinned: 2 }])
    await flat(alice.undo?.(operations?.[0]?.operation ?? ''))
    expect(await cidsOf(alice)).toEqual([a, b].sort())
  })
})
