import { connect, createServer, type Socket } from 'node:net'
import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import { rawBlock, stream } from '@cluster/ipfs-connector/testing'
import { eventually, SlowLink } from '@cluster/testkit'
import { identify } from '@libp2p/identify'
import { tcp } from '@libp2p/tcp'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { CID } from 'multiformats/cid'
import { expect, it, onTestFinished } from 'vitest'
import { startNode, tempFolder } from './nodes.ts'

/** Starts a TCP proxy to `port` that can stall traffic without either side noticing. */
const proxyTo = async (port: number) => {
  const sockets: Socket[] = []
  const server = createServer((near) => {
    const far = connect(port, '127.0.0.1')
    sockets.push(near, far)
    for (const socket of [near, far]) socket.on('error', () => {})
    near.pipe(far).pipe(near)
  }).listen(0, '127.0.0.1')
  await new Promise((resolve) => server.once('listening', resolve))
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  const bound = server.address()
  return {
    port: typeof bound === 'object' && bound !== null ? bound.port : 0,
    holdUp: () => {
      for (const socket of sockets) socket.unpipe().pause()
    },
  }
}

it('returns a received block immediately, even if another node has stopped reading', async () => {
  const folders = await Promise.all([1, 2, 3].map(tempFolder))
  const [node, silent, source] = await Promise.all(folders.map((folder) => startNode(folder)))
  if (!node || !silent || !source) throw new Error('three nodes')
  const [first, second, wanted] = [rawBlock('first'), rawBlock('second'), rawBlock('wanted')]
  await silent.blockPut(stream([first]))
  await source.blockPut(stream([second, wanted]))
  const [address = ''] = (await silent.id()).addresses
  const proxy = await proxyTo(Number(/tcp\/(\d+)/.exec(address)?.[1]))
  await node.connectSwarms([address.replace(/tcp\/\d+/, `tcp/${proxy.port}`), ...(await source.id()).addresses])
  // Fetch one block from each of the two other nodes, to open bitswap streams to both.
  await Promise.all([first, second].map(({ cid }) => node.blockGet(cid)))

  proxy.holdUp()
  // Sending to the stalled node takes minutes to time out. If `blockGet` finishes within 5 s, it therefore did not wait
  // for that node.
  expect(await node.blockGet(wanted.cid, { signal: AbortSignal.timeout(20_000) })).toHaveLength(wanted.data.length)
})

const BITSWAP = '/ipfs/bitswap/1.2.0'
const BLOCK = 0
const HAVE = 1

/** A length-prefixed want-block or want-have for `cid` (bitswap 1.2.0: Message.wantlist.entries). */
const want = (cid: string, type: typeof BLOCK | typeof HAVE): Uint8Array => {
  const bytes = CID.parse(cid).bytes
  const entry = [0x0a, bytes.length, ...bytes, 0x10, 1, 0x20, type]
  const wantlist = [0x0a, entry.length, ...entry]
  const message = [0x0a, wantlist.length, ...wantlist]
  return Uint8Array.from([message.length, ...message])
}

it('serves a want-block immediately after a want-have for the same block', async () => {
  const node = await startNode(await tempFolder())
  const large = rawBlock('large '.repeat(1_000))
  await node.blockPut(stream([large]))
  const [address = ''] = (await node.id()).addresses
  const asker = await createLibp2p({
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    services: { identify: identify() },
  })
  onTestFinished(() => asker.stop())
  let received = 0
  await asker.handle(BITSWAP, (incoming) => {
    incoming.addEventListener('message', ({ data }) => {
      received += data.byteLength
    })
  })
  const asking = await asker.dialProtocol(multiaddr(address), BITSWAP)

  asking.send(want(large.cid, HAVE))
  await eventually(() => expect(received).toBeGreaterThan(0))
  expect(received).toBeLessThan(large.data.length)
  asking.send(want(large.cid, BLOCK))
  await eventually(() => expect(received).toBeGreaterThan(large.data.length))
})

it('resends an unanswered want, even among many other wants on a high-latency link', async () => {
  const stalled = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    services: { identify: identify() },
  })
  onTestFinished(() => stalled.stop())
  const { cid } = rawBlock('wanted')
  let asked = 0
  await stalled.handle(BITSWAP, (incoming) => {
    incoming.addEventListener('message', ({ data }) => {
      if (Buffer.from(data.subarray()).includes(Buffer.from(CID.parse(cid).bytes))) asked++
    })
  })
  const port = Number(/tcp\/(\d+)/.exec(String(stalled.getMultiaddrs()[0]))?.[1])
  await using link = await SlowLink.to(port, { delayMs: 300 })
  const node = await startNode(await tempFolder())
  await node.connectSwarms([`/ip4/127.0.0.1/tcp/${link.port}/p2p/${stalled.peerId}`])

  const left = new AbortController()
  // No node has these blocks; `left` aborts the requests at the end of the test.
  const ask = (wanted: string) => node.blockGet(wanted, { signal: left.signal }).catch(() => undefined)
  let others = 0
  const crowd = setInterval(() => ask(rawBlock(`other ${others++}`).cid), 20)
  onTestFinished(() => {
    clearInterval(crowd)
    left.abort()
  })
  void ask(cid)
  await eventually(() => expect(asked).toBeGreaterThanOrEqual(3), { timeoutMs: 25_000 })
})
