import { eventually } from '@cluster/testkit'
import { expect, it, vi } from 'vitest'
import { drained, openCounted, PROTOCOL } from './counted-stream.ts'
import { startPeer } from './hosts.ts'

it('a burst of streams on a new connection arrives intact', async () => {
  await using a = await startPeer()
  await using b = await startPeer()
  let arrived = 0
  await b.host.handle(PROTOCOL, () => void arrived++, { maxInboundStreams: 1_000 })
  await a.book.learn(b.addresses())
  await a.connections.connect(b.id)
  await Promise.all(
    Array.from({ length: 200 }, () =>
      a.connections.openStream(b.id, PROTOCOL, { signal: AbortSignal.timeout(20_000) }),
    ),
  )
  await eventually(() => expect(arrived).toBe(200))
  expect(a.host.getConnections()).toHaveLength(1)
})

it('a peer that does not support a protocol is distinguished from an unreachable one', async () => {
  await using a = await startPeer()
  await using b = await startPeer({}, { agentVersion: 'other-program/2' })
  await a.book.learn(b.addresses())
  const failure = await eventually(async () => {
    const err: unknown = await a.connections.openStream(b.id, PROTOCOL).catch((thrown: unknown) => thrown)
    expect(String(err)).toContain('other-program/2')
    return err
  })
  expect(failure).toMatchObject({ code: 'PEER_UNREACHABLE', data: { peer: b.id } })
  expect(String(failure)).toContain(`the peer does not support ${PROTOCOL}`)
})

it('small messages trigger no window updates, and large ones arrive intact', async () => {
  await using a = await startPeer()
  await using b = await startPeer()
  const { stream, received } = await openCounted(a, b)
  const updates = vi.fn(Reflect.get(stream, 'handleWindowUpdate').bind(stream))
  Reflect.set(stream, 'handleWindowUpdate', updates)

  for (let i = 1; i <= 20; i++) {
    stream.send(new Uint8Array(300))
    await eventually(() => expect(received()).toBe(i * 300))
  }
  expect(updates).toHaveBeenCalledTimes(0)

  const large = 4 << 20
  for (let sent = 0; sent < large; sent += 65_536) if (!stream.send(new Uint8Array(65_536))) await drained(stream)
  await eventually(() => expect(received()).toBe(20 * 300 + large))
  expect(updates).toHaveBeenCalled()
})
