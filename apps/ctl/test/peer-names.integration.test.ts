import type { NamedPeer } from '@cluster/interface'
import { FAKE_PEER_ID, fakePeer } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ReplayServer } from './replay.ts'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const GARAGE: NamedPeer = { id: OTHER, peername: 'garage', isRemoved: false }
const USING = `using peer ${OTHER} ("garage")\n`

async function setUp(known = [GARAGE]) {
  const { api, host } = await startCluster()
  const seen: string[] = []
  const record = async (peer: string) => void seen.push(peer)
  const peerNames = vi.fn(() => known)
  Object.assign(api, { peerNames, peerRemove: record, peerUndrain: record, peerMaintenance: record, peerCheck: record })
  return { api, seen, peerNames, run: (...args: string[]) => runProgram(['-l', host, ...args]) }
}

it.each(['rm', 'drain --undo', 'maintenance', 'check'])('peers %s says which peer a name means', async (command) => {
  const { run, seen, peerNames } = await setUp()
  for (const peer of ['garage', OTHER.slice(0, 10), OTHER.slice(0, -1)])
    expect((await run('peers', ...command.split(' '), peer)).stderr).toBe(USING)
  expect((await run('peers', ...command.split(' '), OTHER)).stderr).toBe('')
  expect(seen).toEqual([OTHER, OTHER, OTHER, OTHER])
  expect(peerNames).toHaveBeenCalledTimes(3)
})

it.each([
  ['shed', 'no peer has the name or ID prefix "shed"'],
  ['', 'cid too short'],
  ['garage', `${FAKE_PEER_ID} ("garage", removed)`],
])('peers rm removes none of its peers if one is %j', async (peer, why) => {
  const { run, seen } = await setUp([GARAGE, { ...GARAGE, id: FAKE_PEER_ID, isRemoved: true }])
  expect(await run('peers', 'rm', OTHER, peer)).toEqual({ code: 1, stdout: '', stderr: expect.stringContaining(why) })
  expect(seen).toEqual([])
})

it('--allocations takes names', async () => {
  const { api, run } = await setUp()
  const [pinPath, add] = [vi.spyOn(api, 'pinPath'), vi.spyOn(api, 'add')]
  const flags = ['--allocations', ` garage ,,${FAKE_PEER_ID}`]
  expect(await run('pin', 'add', '--no-status', ...flags, CID)).toMatchObject({ code: 0, stderr: USING })
  expect(await run('add', ...flags, import.meta.filename)).toMatchObject({ code: 0, stderr: USING })
  for (const { mock } of [pinPath, add]) expect(mock.calls[0]?.[1].userAllocations).toEqual([OTHER, FAKE_PEER_ID])
})

it("with a Go peer, a name fails with Go's error and asks for the full ID", async () => {
  const server = new ReplayServer()
  const host = `127.0.0.1:${await server.start()}`
  onTestFinished(() => server.stop())
  const run = (...args: string[]) => runProgram(['-l', host, ...args])
  const failure = (text: RegExp) => ({ code: 1, stdout: '', stderr: expect.stringMatching(text) })
  expect(await run('peers', 'rm', 'garage')).toEqual(
    failure(/^error parsing peer ID: failed to parse peer ID: .*Use the full ID/),
  )
  expect(await run('pin', 'add', '--allocations', `${OTHER},garage`, CID)).toEqual(
    failure(/^error decoding allocations: some peer IDs could not be decoded: garage: .*Use the full ID/),
  )
})

it('peers ls shows the name of an unreachable peer', async () => {
  const { api, run } = await setUp()
  api.members[1] = { ...fakePeer(OTHER, 'garage'), error: 'cannot reach it' }
  expect((await run('peers', 'ls')).stdout).toContain(`${OTHER} | ERROR: cannot reach it\n  > Name: garage\n`)
})
