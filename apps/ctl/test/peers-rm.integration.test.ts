import { once } from 'node:events'
import { createServer } from 'node:http'
import { ClusterError, type PeerId, type RemovalPlan } from '@cluster/interface'
import { FAKE_PEER_ID, freePort } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const PLAN: Omit<RemovalPlan, 'peers'> = {
  copied: 0,
  reduced: 1,
  onlyCopies: { count: 1, examples: [{ cid: CID, name: '', why: '' }] },
  warnings: ['1 pin will have only one copy'],
  leftovers: [{ what: 'the cluster secret', fix: 'Rotate it.' }],
}
const WARNING = 'warning: after this removal, 1 pin will have only one copy\n'

async function withPlan() {
  const { api, host } = await startCluster()
  const asked: PeerId[] = []
  Object.assign(api, {
    removalPlan: async (peers: readonly PeerId[]) => ({ peers, ...PLAN }),
    async *peerRemoval(peer: PeerId, { allowsOneCopy }: { allowsOneCopy: boolean }) {
      asked.push(peer)
      if (!allowsOneCopy) throw new ClusterError('ONLY_COPY', { peer, pins: 1, cids: [CID] })
      yield [{ isRemoved: true, moved: 0, pending: 0, short: 0, why: '' }]
    },
  })
  return { api, asked, rm: (...args: string[]) => runProgram(['-l', host, 'peers', 'rm', ...args]) }
}

it('peers rm warns first, ends with what the machine still has, and prints nothing on stdout', async () => {
  const { rm } = await withPlan()
  expect(await rm('--allow-one-copy', OTHER)).toEqual({
    code: 0,
    stdout: '',
    stderr: `${WARNING}The removed machine still has:\n  - the cluster secret. Rotate it.\n`,
  })
})

it('a refused peers rm names the flag that keeps the handover, and neither warns nor asks to revoke anything', async () => {
  const { rm } = await withPlan()
  const { code, stdout, stderr } = await rm(OTHER)
  expect([code, stdout]).toEqual([2, expect.stringContaining(`peers rm --allow-one-copy ${OTHER}`)])
  expect(stderr).toMatch(/^Fix: first add a peer[^\n]+\n$/)
})

it('peers rm removes none of several peers that together would leave one copy', async () => {
  const { rm, asked } = await withPlan()
  const refused = await rm(OTHER, FAKE_PEER_ID)
  expect([refused.code, refused.stdout, asked]).toEqual([2, expect.stringContaining('none was removed'), []])
  expect([(await rm('--allow-one-copy', OTHER, FAKE_PEER_ID)).code, asked]).toEqual([0, [OTHER, FAKE_PEER_ID]])
})

it.each([
  [true, /: that ID is now locked out.*peers invite.*\n.*if it ever was a member, still has:\n.*cluster secret/],
  [undefined, /: nothing was removed\n$/],
])('peers rm of a non-member says whether it has closed the cluster (%s)', async (isLockedOut, text) => {
  const { api, rm } = await withPlan()
  Object.assign(api, {
    async *peerRemoval() {
      yield [{ isRemoved: true, moved: 0, pending: 0, short: 0, why: '', wasMember: false, isLockedOut }]
    },
  })
  expect(await rm(OTHER)).toEqual({ code: 0, stdout: '', stderr: expect.stringMatching(text) })
})

it('peers rm refuses --allow-one-copy through a peer that would ignore it', async () => {
  const paths: string[] = []
  await using server = createServer((request, response) => {
    paths.push(`${request.method} ${request.url}`)
    response.writeHead(404, { 'content-type': 'application/json' }).end('{"code":404,"message":"not found"}')
  })
  const port = await freePort()
  await once(server.listen(port, '127.0.0.1'), 'listening')
  const result = await runProgram(['-l', `/ip4/127.0.0.1/tcp/${port}`, 'peers', 'rm', '--allow-one-copy', OTHER])
  expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining('to an upgraded peer with --host') })
  expect(paths.filter((path) => !path.startsWith('GET'))).toEqual([])
})
