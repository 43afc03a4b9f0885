import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createHost, defaultPubSubConfig, startHost } from '@cluster/host'
import { hostConfigOf } from '@cluster/host/section'
import { AddressBook } from '@cluster/peerstore'
import { systemClock } from '@cluster/runtime'
import { eventually, MemoryLogger } from '@cluster/testkit'
import type { IdentifyResult } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import { expect, it, onTestFinished } from 'vitest'
import { readConfig } from '../src/config/load.ts'
import { generateIdentity } from '../src/identity.ts'
import { runPeer } from '../src/peer/run-peer.ts'
import { changed, read } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

/** The identify response of a Go peer. */
const [{ value: GO }]: [{ value: { protocols: string[]; protocolVersion: string; agentVersion: string } }] = JSON.parse(
  readFileSync(join(import.meta.dirname, 'golden/wire/identify.json'), 'utf8'),
)
const QUIET = {
  'cluster.listen_multiaddress': '/ip4/127.0.0.1/tcp/0',
  'cluster.mdns_interval': '0s',
  api: { restapi: { http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0' } },
  // Nothing listens on this port.
  'ipfs_connector.ipfshttp.node_multiaddress': '/ip4/127.0.0.1/tcp/1',
}

/**
 * Starts a peer and returns its listen address. If `bootstrap` addresses are given, the peer keeps waiting to join
 * them.
 */
async function startedPeer(bootstrap: readonly string[] = []): Promise<string> {
  const logger = new MemoryLogger()
  const configFolder = temporaryFolder()
  const { config } = readConfig(changed(QUIET), 'service.json', configFolder, {})
  const stopping = new AbortController()
  const started = runPeer({
    configFolder,
    config,
    identity: await generateIdentity(),
    logger,
    bootstrap,
    leaveOnShutdown: false,
    stop: stopping.signal,
    clock: systemClock,
  })
  if (bootstrap.length === 0) {
    const peer = await started
    onTestFinished(() => peer.stop())
    await peer.ready
  } else {
    const end = started.then(
      () => 'the peer has not joined',
      (err: unknown) => err,
    )
    onTestFinished(async () => {
      stopping.abort()
      expect(await end).toMatchObject({ code: 'STOPPED' })
    })
  }
  return eventually(() => {
    const listening = logger.lines.map(({ text }) => /listening on:\s+(\S+)/.exec(text)?.[1])
    const address = listening.find((found) => found !== undefined)
    if (address === undefined) throw new Error('the peer is not listening yet')
    return address
  })
}

/** Returns the libp2p identify response of the peer at `address`, as seen by a host that has the cluster secret. */
async function identified(address: string): Promise<IdentifyResult> {
  const { id, privateKey } = await generateIdentity()
  const logger = new MemoryLogger()
  const config = {
    listen: [],
    announce: [],
    noAnnounce: [],
    mdns: false,
    dialTimeoutMs: 3_000,
    connectionsMax: 10,
    secret: hostConfigOf(read(changed(QUIET)).cluster).secret,
    pubsub: defaultPubSubConfig,
  }
  const book = new AddressBook({ file: undefined, self: id, logger })
  const host = await createHost({ privateKey, book, logger, agentVersion: 'test' }, config)
  onTestFinished(() => host.stop())
  const result = new Promise<IdentifyResult>((resolve) => {
    host.addEventListener('peer:identify', ({ detail }) => resolve(detail))
  })
  await startHost(host, config)
  await host.dial(multiaddr(address))
  return result
}

it("a peer's identify response matches Go's, except as listed in docs/reference/compatibility.md", async () => {
  const address = await startedPeer()
  const { protocols, protocolVersion, agentVersion, signedPeerRecord } = await identified(address)
  const missing = GO.protocols.filter((protocol) => !protocols.includes(protocol))
  const more = protocols.filter((protocol) => !GO.protocols.includes(protocol))
  expect(missing).toEqual(['/libp2p/autonat/1.0.0', '/meshsub/1.3.0'])
  expect(more.toSorted()).toEqual([
    '/ipfs-cluster-typescript/twin/1.0.0',
    '/ipfscluster/1.0/rpc/bulk',
    '/ipfscluster/1.0/rpc/kept',
    '/ipfscluster/1.0/rpc/kept-streaming',
    '/libp2p/circuit/relay/0.2.0/hop',
    '/libp2p/dcutr',
  ])
  expect([GO.protocolVersion, protocolVersion]).toEqual(['', 'ipfs/0.1.0'])
  expect(GO.agentVersion).toBe('github.com/ipfs-cluster/ipfs-cluster@')
  expect(agentVersion).toMatch(/^ipfs-cluster-typescript\/\d+\.\d+\.\d+\/[0-9a-f]{16}$/)
  // Also check the signed peer record, because Go peers prefer its addresses to the plain listen addresses.
  expect(signedPeerRecord?.addresses.map(String)).toEqual([address.replace(/\/p2p\/.*/, '')])
  const listed = readFileSync(join(import.meta.dirname, '../../../docs/reference/compatibility.md'), 'utf8')
  for (const text of [...missing, ...more, protocolVersion]) expect(listed).toContain(`\`${text}\``)
})

it('a peer waiting to join sends the same response, since Go caches the first one', async () => {
  const ready = await identified(await startedPeer())
  const { id: nobody } = await generateIdentity()
  const waiting = await identified(await startedPeer([`/ip4/127.0.0.1/tcp/1/p2p/${nobody}`]))
  expect(waiting.protocols.toSorted()).toEqual(ready.protocols.toSorted())
})
