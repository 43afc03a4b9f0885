import { randomBytes } from 'node:crypto'
import type { Peer } from '@cluster/e2e/peer.ts'
import { describe, expect, it } from 'vitest'
import { NEEDS_GO_SERVICE } from '../src/go-service.ts'
import { blocksUnder, fromGuide, runBlock } from '../src/guide.ts'
import { add, addSharded, type Machine, Migration, until } from '../src/migration.ts'
import { pin, pinset, unpin } from '../src/rest.ts'

const ONCE = 'replication-min=1&replication-max=1'

/** Starts a Go cluster with a pin on both peers, and a pin on each. */
async function goCluster(consensus: 'raft' | 'crdt', configure?: (a: Machine, b: Machine) => Promise<unknown>) {
  const { site, a, b } = await Migration.create(consensus)
  await configure?.(a, b)
  await a.startGo()
  await b.startGo('--bootstrap', a.go.address)
  await add(a.go, 'replication-min=1&replication-max=2')
  for (const { go } of [a, b]) await add(a.go, `${ONCE}&user-allocations=${go.id}`)
  await site.settled([a.go, b.go], 3)
  return { site, a, b }
}

async function waitForReady(peer: Peer): Promise<void> {
  const [, ...args] = fromGuide('ipfs-cluster-service status --wait 1h').split(' ')
  expect(await peer.service(args)).toMatchObject({ code: 0 })
}

/** Steps 3 and 4 for a crdt peer. */
async function replace({ go, ours }: Machine, ...args: string[]): Promise<void> {
  await go.stop()
  ours.start({ args })
  await waitForReady(ours)
}

describe("after each path in replacing-go.md, unpins leave only the user's pins in Kubo", {
  ...NEEDS_GO_SERVICE,
  timeout: 300_000,
}, () => {
  it('crdt: a rollback and a second attempt, with sharded content', async () => {
    const { site, a, b } = await goCluster('crdt')
    await addSharded(a.go)
    const reused = await add(a.go)
    await site.settled([a.go, b.go], 8)
    await replace(a)
    await add(a.ours)
    await site.settled([a.ours, b.go], 9)

    // Go removes the user's pin of this CID when it fetches the unpin.
    const [own = ''] = a.usersPins
    await pin(a.ours, own)
    await site.settled([a.ours, b.go], 10)
    await unpin(a.ours, own)
    await site.settled([a.ours, b.go], 9)
    await until(async () => expect(await b.ipfsPins()).not.toContain(own))
    await b.kubo.ipfs('pin', 'add', own)

    const [save = '', recover = '', listRemoved = ''] = blocksUnder('Rolling a peer back', 3)
    const run = (block: string) => runBlock(a.ours, block, { kubo: a.kubo })
    await run(save)
    await a.ours.stop()
    await a.startGo()
    await add(a.go)
    await site.settled([a.go, b.go], 10)
    await run(recover)
    await until(async () => expect(await run(listRemoved)).toContain(own))
    await a.kubo.ipfs('pin', 'add', own)
    // Go unpins a CID that the first attempt has claimed, and the user pins it in Kubo.
    await unpin(a.go, reused)
    for (const machine of [a, b]) {
      await until(async () => expect(await machine.ipfsPins()).not.toContain(reused))
      await machine.kubo.ipfs('pin', 'add', reused)
      machine.usersPins.push(reused)
      machine.usersPins.sort()
    }
    await replace(a)
    await site.settled([a.ours, b.go], 9)
    await replace(b)
    await site.expectWorkingUnpins(b.ours, [a.ours])
  })

  it('raft: a rollback and a second attempt, with sharded content', async () => {
    const { site, a, b } = await goCluster('raft')
    await addSharded(a.go)
    await site.settled([a.go, b.go], 7)
    const remove = async (peer: Peer, member: Peer) => {
      const consent = member === a.go ? [] : ['--allow-one-copy']
      await member.ctlOk('peers', 'rm', ...consent, peer.id)
      await peer.exited(90_000)
    }
    const removeGo = async (machine: Machine, member: Peer) => {
      fromGuide('restart that peer first')
      // Go takes no snapshot if its last log entry changes the members.
      await add(machine.go)
      await machine.go.stop()
      await machine.startGo()
      await add(member)
      await remove(machine.go, member)
    }
    await removeGo(b, a.go)
    await b.startOurs('--bootstrap', a.go.address)
    await add(b.ours)
    await site.settled([a.go, b.ours], 8)

    await remove(b.ours, a.go)
    await b.startGo('--bootstrap', a.go.address)
    await add(a.go)
    await site.settled([a.go, b.go], 9)
    await removeGo(b, a.go)
    await b.startOurs('--bootstrap', a.go.address)
    await removeGo(a, b.ours)
    await a.startOurs('--bootstrap', b.ours.address)
    await site.expectWorkingUnpins(a.ours, [b.ours])
  })

  it('crdt: all peers at once, and the remedy', async () => {
    const { site, a, b } = await goCluster('crdt')
    await Promise.all([a.go.stop(), b.go.stop()])
    for (const { ours } of [a, b]) ours.start()
    for (const { ours } of [a, b]) await until(() => fetch(`${ours.restUrl}/health/live`))

    await a.ours.stop()
    await a.startGo()
    await site.settled([a.go, b.ours], 3)
    await waitForReady(b.ours)
    await replace(a)
    await site.settled([a.ours, b.ours], 3)
    await site.expectWorkingUnpins(a.ours, [b.ours])
  })

  it('crdt: the only trusted peer of a collaborative cluster', async () => {
    const { site, a, b } = await goCluster('crdt', async (trusted, follower) => {
      const trust = { 'consensus.crdt.trusted_peers': [trusted.go.id] }
      await trusted.go.configure(trust)
      await follower.go.configure({ ...trust, 'cluster.follower_mode': true })
    })
    fromGuide('ipfs-cluster-service daemon --bootstrap FOLLOWER_ADDRESS')
    await a.go.stop()
    a.ours.start()
    expect(await a.ours.exited()).not.toBe(0)
    await replace(a, '--bootstrap', b.go.address)
    await a.ours.stop()
    await a.startOurs()
    await site.settled([a.ours, b.go], 3)
    // A Go follower also removes its user's pin when that CID is unpinned, so it is replaced too.
    await replace(b)
    await site.expectWorkingUnpins(a.ours, [b.ours])
  })

  it('the mirror from crdt to raft, with sharded content', async () => {
    const { site, a, b } = await goCluster('crdt')
    await addSharded(a.go)
    await site.settled([a.go, b.go], 7)
    const secret = randomBytes(32).toString('hex')
    const [first, second] = [await site.peer('new a', a.kubo, secret), await site.peer('new b', b.kubo, secret)]
    await Promise.all([first.init(), second.init()])
    first.start()
    await first.ready(90_000)
    second.start({ args: ['--bootstrap', first.address] })
    await second.ready(90_000)

    const sh = (command: string) => site.sh(command, { 9094: a.go, 9194: first })
    const [old, fresh] = [9094, 9194].map((port) => `ipfs-cluster-ctl --host /ip4/127.0.0.1/tcp/${port}`)
    const mirror = `${fresh} pin import --from cluster --mirror /ip4/127.0.0.1/tcp/9094`
    await sh(`${old} pin ls --filter meta-pin | cut -d' ' -f1 > roots.txt`)
    await sh(`${old} pin ls --filter shard-pin,clusterdag-pin | cut -d' ' -f1 > shards.txt`)
    await sh(`${fresh} pin import roots.txt`)
    const removed = await add(a.go)
    // Two passes stand for `--follow`, which crdt-doc.interop.test.ts runs.
    await sh(mirror)
    await unpin(a.go, removed)
    const late = await add(a.go)
    await site.settled([a.go, b.go], 8)
    expect(await sh(mirror)).toMatch(/ 1 unpinned, .* 0 failed$/m)
    expect((await pinset(first)).has(late)).toBe(true)
    const pending = fromGuide('status --filter error,unexpectedly_unpinned,queued,pinning')
    await until(async () => expect(await sh(`${fresh} ${pending}`)).toBe(''))
    await Promise.all([a.go.stop(), b.go.stop()])

    fromGuide('xargs -n 1 ipfs pin rm < shards.txt')
    for (const { kubo } of [a, b])
      for (const cid of site.readLines('shards.txt')) await kubo.ipfs('pin', 'rm', cid).catch(() => undefined)
    await first.ctlOk(...fromGuide('history --purge').split(' '))
    await site.expectWorkingUnpins(first, [second])
  })
})
