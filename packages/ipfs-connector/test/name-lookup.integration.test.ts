import { createSocket } from 'node:dgram'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { stream, tree } from '@cluster/connector-kit/testing'
import { eventually } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { dnsAnswer, newName, serve } from './name-servers.ts'
import { startNode, tempFolder } from './nodes.ts'

const [A, B] = [tree('a'), tree('b')]
const FETCHING = { network: 'fetching', routers: [], bootstrap: [], allow_private_addresses: true }
const start = async (config = {}) => startNode(await tempFolder(), { ...FETCHING, ...config })

async function serveDns(path: string) {
  const links = new Map([['site.test', path]])
  const socket = createSocket('udp4').bind(0, '127.0.0.1')
  socket.on('message', (query, { port, address }) => socket.send(dnsAnswer(query, links), port, address))
  onTestFinished(() => void socket.close())
  await once(socket, 'listening')
  // Unit tests share their modules, so a mock of the module would miss code that another file has loaded.
  const { resolveTxt } = Resolver.prototype
  const query = vi.spyOn(Resolver.prototype, 'resolveTxt').mockImplementation(function (this: Resolver, name) {
    this.setServers([`127.0.0.1:${socket.address().port}`])
    return resolveTxt.call(this, name)
  })
  onTestFinished(() => query.mockRestore())
  return { links, socket }
}

it('sees a changed or removed DNSLink at once', async () => {
  const { links } = await serveDns(`/ipfs/${A.root}`)
  const node = await start()
  expect(await node.resolveName('/ipns/site.test')).toEqual({ cid: A.root, records: [] })
  links.set('site.test', `/ipfs/${B.root}`)
  expect(await node.resolve('/ipns/site.test')).toBe(B.root)
  links.clear()
  await expect(node.resolve('/ipns/site.test')).rejects.toThrow('_dnslink.site.test has no DNSLink')
})

it('advises Kubo for a name outside ordinary DNS, unless the DNS servers know it', async () => {
  const { links } = await serveDns('')
  const node = await start()
  await expect(node.resolve('/ipns/site.eth')).rejects.toThrow('Run the peers with Kubo, or')
  await expect(node.resolve('/ipns/site.crypto')).rejects.toThrow('a resolver for .crypto in DNS.Resolvers')
  links.set('site.eth', `/ipfs/${A.root}`)
  expect(await node.resolve('/ipns/site.eth')).toBe(A.root)
})

it('cancels an unanswered DNS query when it stops', async () => {
  const { socket } = await serveDns('')
  const node = await start()
  const stopped = once(socket.removeAllListeners('message'), 'message').then(() => node.stop())
  await expect(node.resolve('/ipns/site.test')).rejects.toMatchObject({ code: 'STOPPED' })
  await stopped
})

it('takes the newest record of all routers', async () => {
  const { key, sign } = await newName()
  await serveDns(`/ipns/${key}`)
  const routerOf = (record: Uint8Array) =>
    serve((_, response) => response.setHeader('content-type', 'application/vnd.ipfs.ipns-record').end(record))
  const records = [await sign(`/ipfs/${A.root}`, 1n), await sign(`/ipfs/${B.root}`, 2n), Uint8Array.of(1)]
  const node = await start({ routers: await Promise.all(records.map(routerOf)) })
  expect(await node.resolveName('/ipns/site.test')).toEqual({ cid: B.root, records: [{ key, sequence: 2n }] })
})

it.each(['/ipns/site.test', `/ipfs/${A.root}`])('finds the directories below %s at a provider', async (top) => {
  await serveDns(`/ipfs/${A.root}`)
  const provider = await start({ network: 'public' })
  await provider.blockPut(stream(A.blocks))
  const { id: ID, addresses: Addrs } = await provider.id()
  const router = await serve((_, response) => response.end(JSON.stringify({ Providers: [{ ID, Addrs }] })))
  const node = await start({ routers: [router] })
  const cid = await node.resolve(`${top}/leaf-00001`, { maySearch: async (root) => root === A.root })
  expect(cid).toBe(A.leaves[1]?.cid)
})

it.each(['private', undefined])('refuses names if network is %s', async (network) => {
  await serveDns(`/ipfs/${A.root}`)
  const node = await start({ network })
  await expect(node.resolve('/ipns/site.test')).rejects.toThrow('set ipfs_connector.embedded.network to "fetching"')
})

it('looks up 16 names of clients at a time, and a followed name besides', async () => {
  const { links, socket } = await serveDns(`/ipfs/${A.root}`)
  links.set('slow.test', `/ipfs/${B.root}`)
  const [released, held] = [Promise.withResolvers<void>(), new Set<number>()]
  socket.removeAllListeners('message').on('message', async (query, { port, address }) => {
    if (query.includes('slow')) {
      held.add(port)
      await released.promise
    }
    socket.send(dnsAnswer(query, links), port, address)
  })
  const node = await start()
  await node.resolve('/ipns/site.test')
  const lookups = Promise.all(Array.from({ length: 40 }, () => node.resolve('/ipns/slow.test')))
  await eventually(() => held.size >= 16)
  expect(await node.resolveName('/ipns/site.test')).toMatchObject({ cid: A.root })
  expect(held.size).toBe(16)
  released.resolve()
  expect(new Set(await lookups)).toEqual(new Set([B.root]))
})
