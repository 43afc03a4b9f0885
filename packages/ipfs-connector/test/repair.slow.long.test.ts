import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type HoldNode, pinOf } from '@cluster/interface'
import { node, rawBlock, stream, tree } from '@cluster/ipfs-connector/testing'
import { eventually, kuboMissing, skipFor } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { copiesFrom } from './dag-content.ts'
import { mixed, type Node, open, SMALL_CACHE, zeroed } from './kubo-repair.ts'

const missing = await kuboMissing()

const openForTest = async (config: Record<string, object>): Promise<Node> => {
  const opened = await open(config)
  onTestFinished(opened.close)
  return opened
}

it('does not block adds or pins while other pins wait for unavailable blocks', skipFor(missing), async () => {
  const { daemon, kubo, call, pinned, repair } = await openForTest({ Datastore: SMALL_CACHE })
  const broken = mixed('of a user')
  await kubo.blockPut(stream(broken.blocks))
  await call(`pin/add?arg=${broken.root.cid}`)
  await rm(daemon.fileOf(broken.pb.cid))
  const { blocks, leaves } = tree('many', 100)
  const root = await pinned(...blocks)
  for (const { cid } of leaves) await daemon.damage(cid)
  // Start pinning content that no node has, so that the request keeps holding Kubo's pin lock. Any operation that
  // needs the GC lock then has to wait, and every later pin request waits behind that operation.
  const unavailable = node({ nobody: rawBlock('nobody has this') })
  await kubo.blockPut(stream([unavailable]))
  const ended = new AbortController()
  let isWaiting = false
  const onProgress = () => {
    isWaiting = true
  }
  const waiting = kubo.pin(pinOf(unavailable.cid), { signal: ended.signal, onProgress }).catch(() => 'ended')
  await eventually(() => isWaiting)

  let isRepairing = true
  const repaired = repair(root, copiesFrom(blocks)).finally(() => {
    isRepairing = false
  })
  const others = async () => {
    for (let i = 0; isRepairing; i++) {
      await call('add', Buffer.from(`added meanwhile ${i}`))
      await pinned(rawBlock(`pinned meanwhile ${i}`))
    }
  }
  const [result] = await Promise.all([repaired, others()])
  expect(result).toMatchObject({ repaired: 100, bad: 0 })
  ended.abort()
  expect(await waiting).toBe('ended')
})

it('repairs a block that Kubo refuses to read because of Datastore.HashOnRead', skipFor(missing), async () => {
  const { daemon, kubo, pinned, check, repair } = await openForTest({
    Datastore: { ...SMALL_CACHE, HashOnRead: true },
  })
  const { blocks, raw } = mixed('hash on read')
  const root = await pinned(...blocks)
  await daemon.damage(raw.cid)
  expect(await check(root)).toMatchObject({ bad: 1, why: `block ${raw.cid} does not match its hash` })
  await expect(kubo.blockGet(raw.cid, { isOffline: true })).rejects.toMatchObject({ code: 'CONTENT_NOT_HERE' })
  expect(await repair(root, copiesFrom(blocks))).toMatchObject({ repaired: 1, bad: 0 })
  expect(await check(root)).toMatchObject({ blocks: 5, bad: 0 })
})

it('repairs a block behind a Bloom filter if the key cache is disabled', skipFor(missing), async () => {
  const { daemon, pinned, repair } = await openForTest({
    Datastore: { BloomFilterSize: 4_096, BlockKeyCacheSize: 0 },
  })
  const { blocks, pb } = mixed('bloom')
  const root = await pinned(...blocks)
  await daemon.damage(pb.cid, zeroed)
  expect(await repair(root, copiesFrom(blocks))).toMatchObject({ repaired: 1, bad: 0 })
})

it.each([
  ['WriteThrough', false],
  ['BloomFilterSize', 4_096],
])('with Datastore.%s = %s, suggests two manual fixes that both work', async (key, value) => {
  const { daemon, pinned, check, repair } = await openForTest({ Datastore: { [key]: value } })
  const { blocks, pb } = mixed(key)
  const root = await pinned(...blocks)
  const remedies = [
    (why: string) => rm(join(daemon.folder, /delete (blocks\/\S+)/.exec(why)?.[1] ?? 'no file named')),
    (why: string) => daemon.ipfs(...(/`ipfs (repo [^`]+)`/.exec(why)?.[1] ?? 'no-command').split(' ')),
  ]
  for (const remedy of remedies) {
    await daemon.damage(pb.cid, zeroed)
    const { bad, repaired, why } = await repair(root, copiesFrom(blocks))
    expect({ bad, repaired }).toEqual({ bad: 1, repaired: 0 })
    expect(why).toContain(`Datastore.${key}`)
    expect(why).toContain(`ipfs-cluster-ctl recover ${root}`)
    await remedy(why)
    expect(await repair(root, copiesFrom(blocks))).toMatchObject({ repaired: 1, bad: 0 })
    expect(await check(root)).toMatchObject({ blocks: 5, bad: 0 })
  }
})

it('a large add leaves no pin behind in a Kubo with another Import.HashFunction', skipFor(missing), async () => {
  const { kubo, pins } = await openForTest({ Import: { HashFunction: 'blake3' } })
  const before = await pins()
  const nodes: HoldNode[] = []
  const blocks = Array.from({ length: 17 }, (_, i) => rawBlock(`large ${i}`.padEnd(2 ** 20)))
  await kubo.blockPut(stream(blocks), { onHold: async (held) => void nodes.push(...held) })
  expect((await pins()).join()).toContain(nodes[0]?.cid)
  for (const { cid } of nodes) await kubo.unpin(cid)
  expect(await pins()).toEqual(before)
})
