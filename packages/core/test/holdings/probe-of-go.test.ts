import type { PeerId } from '@cluster/interface'
import { lacking } from '@cluster/peer-kit/harness'
import { createRemotePeers, MemberReleases, type PeerClient, withReleases } from '@cluster/peer-kit/rpc'
import { MemoryFiles, MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { Probe } from '../../src/holdings/probe.ts'

it('falls back before a member has been asked, and afterwards sends it no call that it lacks', async () => {
  const calls: string[] = []
  const call = async (peer: PeerId, name: string) => {
    calls.push(`${peer} ${name}`)
    if (name !== 'PinTracker.Status') throw lacking(name)
    return { status: 0 }
  }
  let connect = (_peer: PeerId) => {}
  const onConnect = (listener: typeof connect) => {
    connect = listener
    return () => {}
  }
  const deps = { self: 'self', clock: new VirtualClock(), logger: new MemoryLogger() }
  const bare = createRemotePeers({ call, isOurs: () => true } as unknown as PeerClient)
  const releases = new MemberReleases({ ...deps, remote: bare, isConnected: () => true, connections: { onConnect } })
  await releases.open({ storagePeers: () => ['self', 'a'], isTrusted: () => true }, new MemoryFiles())
  const probe = new Probe({ ...deps, remote: withReleases(bare, releases) })
  expect(await probe.holdings('a', ['cid'], {})).toEqual([undefined])
  connect('a')
  await settle()
  calls.length = 0
  expect([await probe.holdings('a', ['cid'], {}), calls]).toEqual([[undefined], ['a PinTracker.Status']])
})
