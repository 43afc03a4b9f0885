import { once } from 'node:events'
import type { RequestListener } from 'node:http'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { type Block, type PinProgress, pinOf } from '@cluster/interface'
import { rawBlock, stream } from '@cluster/ipfs-connector/testing'
import { eventually } from '@cluster/testkit'
import { peerIdFromString } from '@libp2p/peer-id'
import { describe, expect, it, onTestFinished } from 'vitest'
import { startNode, tempFolder } from '../nodes.ts'
import { dagOf, fetching, gateway, maySearch, newId, serve } from './servers.ts'

const [first, second] = [rawBlock('first'), rawBlock('second')]

const serving =
  (blocks: readonly Block[], otherwise = 404): RequestListener =>
  ({ url }, res) => {
    const block = blocks.find(({ cid }) => url?.includes(cid))
    res.writeHead(block ? 200 : otherwise).end(block?.data)
  }

/** The provider record of a new node. */
async function nodeWith(blocks: readonly Block[]) {
  const node = await startNode(await tempFolder())
  await node.blockPut(stream([...blocks]))
  const { id, addresses } = await node.id()
  return { ID: `${id}`, Addrs: addresses }
}

/** A node whose router has a response for each key, and never answers for another. */
async function routedBy(responses: Record<string, object>, config: object = {}) {
  const lookups: string[] = []
  const router = await serve(({ url = '' }, res) => {
    const key = url.replace(/.*\//, '')
    lookups.push(key)
    if (key in responses) res.end(JSON.stringify(responses[key]))
  })
  return { lookups, node: await fetching({ routers: [router.url], allow_private_addresses: true, ...config }) }
}

it.each([403, 410, 451, 500, 503])('gets the other blocks from a gateway that answers %i for one', async (status) => {
  const { root, leaves, blocks } = await dagOf(20)
  // The newest want is the first that a gateway gets.
  const refused = leaves.slice(-1)
  const { node } = await routedBy({
    [root.cid]: { Providers: [await gateway(serving(blocks.slice(0, -1), status))] },
    ...Object.fromEntries(leaves.map(({ cid }) => [cid, {}])),
    [`${refused[0]?.cid}`]: { Providers: [await gateway(serving(refused))] },
  })
  await node.pin(pinOf(root.cid), { maySearch })
  expect(await node.blockSizes(blocks.map(({ cid }) => cid))).toEqual(blocks.map(({ data }) => data.length))
})

it('counts the bytes of an incomplete block as progress', async () => {
  const sendRest = Promise.withResolvers<void>()
  const slow = await gateway(async (_, res) => {
    res.write(first.data.subarray(0, 2))
    await sendRest.promise
    res.end(first.data.subarray(2))
  })
  const { node } = await routedBy({ [first.cid]: { Providers: [slow] } })
  const reports: PinProgress[] = []
  const onProgress = (progress: PinProgress) => {
    reports.push(progress)
    sendRest.resolve()
  }
  await node.pin(pinOf(first.cid), { maySearch, onProgress })
  expect([reports[0], reports.at(-1)]).toEqual([
    { blocks: 0, bytes: 2 },
    { blocks: 1, bytes: first.data.length },
  ])
})

it('asks the router for the address of a provider that has moved', async () => {
  const moved = await nodeWith([first])
  const { node } = await routedBy({
    [first.cid]: { Providers: [{ ID: moved.ID, Addrs: [(await serve(() => {})).address] }] },
    [`${peerIdFromString(moved.ID).toCID()}`]: { Peers: [moved] },
  })
  await expect(node.pin(pinOf(first.cid), { maySearch })).resolves.toBeUndefined()
})

it('reaches a good record after 60 stale ones with one lookup', async () => {
  const { address } = await serve(() => {})
  const stale = await Promise.all(Array.from({ length: 60 }, async () => ({ ID: await newId(), Addrs: [address] })))
  const { node, lookups } = await routedBy({ [first.cid]: { Providers: [...stale, await nodeWith([first])] } })
  await node.pin(pinOf(first.cid), { maySearch })
  expect(lookups.filter((key) => key === first.cid).length).toBeLessThan(4)
})

it('looks a CID up while the lookups of 20 others get no answer', async () => {
  const { node, lookups } = await routedBy({ [first.cid]: { Providers: [await nodeWith([first])] } })
  for (let i = 0; i < 20; i++) node.pin(pinOf(rawBlock(`dead ${i}`).cid), { maySearch }).catch(() => {})
  await eventually(() => lookups.length === 20)
  await expect(node.pin(pinOf(first.cid), { maySearch })).resolves.toBeUndefined()
})

it('dials the provider of a new pin before the stale records of a dead CID have timed out', async () => {
  const silent = createServer((socket) => void sockets.push(socket.on('error', () => {}))).listen(0, '127.0.0.1')
  const sockets: Socket[] = []
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy()
    silent.close()
  })
  await once(silent, 'listening')
  const Addrs = [`/ip4/127.0.0.1/tcp/${(silent.address() as AddressInfo).port}`]
  const stale = await Promise.all(Array.from({ length: 150 }, async () => ({ ID: await newId(), Addrs })))
  const { node } = await routedBy({
    [first.cid]: { Providers: stale },
    [second.cid]: { Providers: [await nodeWith([second])] },
  })
  node.pin(pinOf(first.cid), { maySearch }).catch(() => {})
  await eventually(() => sockets.length === 40)
  await node.pin(pinOf(second.cid), { maySearch })
  expect(sockets.length, 'only the preempted dial was repeated').toBeLessThanOrEqual(41)
})

describe('a provider that has served one pin', () => {
  it.each([
    ['Bitswap', () => nodeWith([first, second])],
    ['HTTP', () => gateway(serving([first, second]))],
  ])('is asked for the next over %s, without a lookup', async (_, provider) => {
    const member = await nodeWith([rawBlock('other')])
    const responses = { [first.cid]: { Providers: [await provider()] } }
    const { node, lookups } = await routedBy(responses, { peering: member.Addrs })
    await node.connectSwarms(member.Addrs)
    await node.pin(pinOf(first.cid), { maySearch })
    await node.pin(pinOf(second.cid), { maySearch })
    expect(lookups).not.toContain(second.cid)
  })

  it('hears of no CID that a trusted node has, or that may not be searched for', async () => {
    const [held, upload] = [rawBlock('held'), rawBlock('upload')]
    const asked: string[] = []
    const provider = await gateway((req, res) => {
      asked.push(/\w{20,}/.exec(req.url ?? '')?.[0] ?? '')
      serving([first, second, held, upload])(req, res)
    })
    const member = await nodeWith([held])
    const { node } = await routedBy({ [first.cid]: { Providers: [provider] } }, { peering: member.Addrs })
    await node.connectSwarms(member.Addrs)
    await node.pin(pinOf(first.cid), { maySearch })
    node.pin(pinOf(upload.cid), { maySearch: async () => false }).catch(() => {})
    await node.pin(pinOf(held.cid), { maySearch })
    await node.pin(pinOf(second.cid), { maySearch })
    expect(asked).toEqual([first.cid, second.cid])
  })

  it.each([
    ['only of the root of a DAG that it lacks', false],
    ['of nothing that an origin sends', true],
  ])('hears %s', async (_, isOrigin) => {
    const { root, blocks } = await dagOf(5)
    const asked: string[] = []
    const recent = await gateway((req, res) => {
      asked.push(/\w{20,}/.exec(req.url ?? '')?.[0] ?? '')
      serving([first])(req, res)
    })
    const source = await nodeWith(blocks)
    const { node } = await routedBy({ [first.cid]: { Providers: [recent] }, [root.cid]: { Providers: [source] } })
    await node.pin(pinOf(first.cid), { maySearch })
    await node.pin(pinOf(root.cid, { origins: isOrigin ? source.Addrs : [] }), { maySearch })
    expect(asked).toEqual(isOrigin ? [first.cid] : [first.cid, root.cid])
  })
})
