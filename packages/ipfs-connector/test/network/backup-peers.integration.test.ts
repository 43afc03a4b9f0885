import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import type { EmbeddedConnector } from '@cluster/ipfs-connector/embedded'
import { rawBlock } from '@cluster/ipfs-connector/testing'
import { eventually, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { identify } from '@libp2p/identify'
import { kadDHT, passthroughMapper } from '@libp2p/kad-dht'
import { ping } from '@libp2p/ping'
import { tcp } from '@libp2p/tcp'
import * as fc from 'fast-check'
import { createLibp2p, type Libp2p } from 'libp2p'
import { describe, expect, it, onTestFinished } from 'vitest'
import { BackupPeers } from '../../src/embedded/network/backup-peers.ts'
import { startNode, tempFolder } from '../nodes.ts'
import { newId } from './servers.ts'

const PROTOCOL = '/ipfs/kad/1.0.0'
const FILE = 'dht-peers.json'

async function dhtServer() {
  const dht = kadDHT({
    protocol: PROTOCOL,
    clientMode: false,
    peerInfoMapper: passthroughMapper,
    allowQueryWithZeroPeers: true,
  })
  const server = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    services: { identify: identify(), ping: ping(), dht },
  })
  onTestFinished(() => server.stop())
  return server
}

const announce = (node: EmbeddedConnector, cid = rawBlock('root').cid) =>
  node.provide(cid, { signal: new AbortController().signal })

const untilRemembered = (folder: string, server: Libp2p) =>
  eventually(async () =>
    expect(JSON.parse(await readFile(join(folder, FILE), 'utf8')).peers).toEqual(server.getMultiaddrs().map(String)),
  )

/** A DHT of two servers, and the folder of a stopped node that has used it. */
async function afterFirstRun() {
  const [bootstrap, other, folder] = await Promise.all([dhtServer(), dhtServer(), tempFolder()])
  await bootstrap.dial(other.getMultiaddrs())
  // kad-dht tags the nodes in its routing table.
  await eventually(async () => (await bootstrap.peerStore.get(other.peerId)).tags.size > 0)
  const config = {
    network: 'public',
    routers: [],
    bootstrap: bootstrap.getMultiaddrs().map(String),
    allow_private_addresses: true,
  }
  const start = (changes = {}) => startNode(folder, { ...config, ...changes })
  const node = await start()
  // No node is closer to this key than the bootstrap peer, so the walk ends there.
  await announce(node, `${bootstrap.peerId.toCID()}`)
  await untilRemembered(folder, other)
  await node.stop()
  return { bootstrap, other, folder, config, start }
}

describe('after a restart, a node', () => {
  it('joins through a server that answered earlier, and reports the dead bootstrap peer', async () => {
    const { bootstrap, other, config, start } = await afterFirstRun()
    await bootstrap.stop()
    const node = await start()
    await announce(node)
    expect(await node.swarmPeers()).toEqual([`${other.peerId}`])
    expect(node.routing()).toMatchObject([
      { kind: 'bootstrap', name: config.bootstrap[0], state: 'failed', error: expect.stringContaining('ECONNREFUSED') },
      { kind: 'dht', name: 'DHT', state: 'answered' },
      { kind: 'dht', name: 'LAN DHT', state: 'failed' },
    ])
  })

  it('does so too if the bootstrap peer accepts connections, but no longer serves the DHT', async () => {
    const { bootstrap, other, start } = await afterFirstRun()
    await bootstrap.unhandle(PROTOCOL)
    const node = await start()
    await eventually(() => announce(node))
    expect(await node.swarmPeers()).toContain(`${other.peerId}`)
  })

  it('dials no remembered server while a bootstrap peer answers', async () => {
    const { folder, start } = await afterFirstRun()
    const unlisted = await dhtServer()
    const record = JSON.parse(await readFile(join(folder, FILE), 'utf8'))
    await writeFile(join(folder, FILE), JSON.stringify({ ...record, peers: unlisted.getMultiaddrs().map(String) }))
    await announce(await start())
    expect(unlisted.getConnections()).toEqual([])
  })

  it.each([
    ['`bootstrap` is empty', async () => ({ bootstrap: [] }), 'needs network "public" and a DHT'],
    [
      '`bootstrap` has changed',
      async (dead: string) => ({ bootstrap: [dead.replace(/\w+$/, await newId())] }),
      'cannot dial any bootstrap peer:',
    ],
    [
      'its address is no longer allowed',
      async () => ({ allow_private_addresses: false }),
      'cannot dial any bootstrap peer, or any DHT server that answered earlier',
    ],
  ])('dials no remembered server if %s', async (_, changesFor, error) => {
    const { bootstrap, config, start } = await afterFirstRun()
    await bootstrap.stop()
    const node = await start(await changesFor(`${config.bootstrap}`))
    await expect(announce(node)).rejects.toThrow(error)
    expect(await node.swarmPeers()).toEqual([])
  })

  it('replaces a corrupt record without waiting for its stop', async () => {
    const { other, folder, start } = await afterFirstRun()
    await writeFile(join(folder, FILE), '{"bootstrap": [')
    await announce(await start())
    await untilRemembered(folder, other)
  })
})

describe('the record', () => {
  const ADDRESS = '/ip4/192.0.2.1/tcp/4001'
  const optionsIn = (folder: string) => ({
    file: join(folder, FILE),
    bootstrap: ['a', 'b'],
    clock: new VirtualClock(),
    logger: new MemoryLogger(),
  })

  it('has the last 20 servers, and once full is written at most once a minute', async () => {
    const options = optionsIn(await tempFolder())
    const backups = await BackupPeers.load(options)
    const savedAfter = async (count: number) => {
      for (let i = 0; i < count; i++) backups.add(await newId(), ADDRESS)
      await backups.whenSaved()
      return (await BackupPeers.load({ ...options, bootstrap: ['b', 'a'] })).ids
    }
    const first = await savedAfter(20)
    expect(first).toEqual(backups.ids)
    expect(await savedAfter(5)).toEqual(first)
    await options.clock.advance(60_000)
    expect(await savedAfter(1)).toEqual(backups.ids)
    expect(backups.ids).toHaveLength(20)
    expect(options.logger.lines).toEqual([])
  })

  it('that cannot be written costs only a warning', async () => {
    const options = optionsIn(join(await tempFolder(), 'missing'))
    const backups = await BackupPeers.load(options)
    backups.add(await newId(), ADDRESS)
    await backups.whenSaved()
    expect(backups.ids).toHaveLength(1)
    expect(options.logger.lines).toMatchObject([{ level: 'warn' }])
  })

  it('yields no server if it is garbage', async () => {
    const options = optionsIn(await tempFolder())
    const addresses = fc.array(fc.oneof(fc.string(), fc.constantFrom(ADDRESS, `${ADDRESS}/p2p/1`, '/dns4/example.org')))
    const records = addresses.map((peers) => JSON.stringify({ bootstrap: options.bootstrap, peers }))
    await fc.assert(
      fc.property(fc.oneof(fc.uint8Array(), fc.json(), records), async (content) => {
        await writeFile(options.file, content)
        expect((await BackupPeers.load(options)).ids).toEqual([])
      }),
    )
  })
})
