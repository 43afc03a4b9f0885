import { SlowLink } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { drained, openCounted } from './counted-stream.ts'
import { startPeer, type TestPeer } from './hosts.ts'

const tcpPort = (peer: TestPeer): number => Number(peer.addresses()[0]?.match(/\/tcp\/(\d+)/)?.[1])

it('a bulk transfer saturates a slow, high-latency link without delaying other messages', async () => {
  await using a = await startPeer()
  await using b = await startPeer()
  const bytesPerSecond = 10 * 2 ** 20
  await using link = await SlowLink.to(tcpPort(b), { bytesPerSecond, delayMs: 25 })
  const { stream, received } = await openCounted(a, b, [`/ip4/127.0.0.1/tcp/${link.port}/p2p/${b.id}`])

  const size = 3 * bytesPerSecond
  const started = performance.now()
  const roundTrips: number[] = []
  const pinging = (async () => {
    while (received() < size) roundTrips.push(await a.host.services.ping.ping(b.host.peerId))
  })()
  for (let sent = 0; sent < size; sent += 65_536) if (!stream.send(new Uint8Array(65_536))) await drained(stream)
  await pinging
  const seconds = (performance.now() - started) / 1000
  // Round trips must take well under a second, because a raft leader steps down after a second without responses.
  expect(Math.max(...roundTrips)).toBeLessThan(500)
  expect(size / seconds).toBeGreaterThan(bytesPerSecond / 2)
})
