import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { ClusterError, type PeerCheck, pinOf, type Verdict } from '@cluster/interface'
import { FAKE_PEER_ID } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'

const SHORT = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const LOST = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const HEALTHY = 'QmaRBkAqVsxHs1MnLUBeD7onrWyNnKYctSpBh4mkau5PFg'

const SAFE: Verdict = { isSafe: true, reasons: [], pins: { count: 0, examples: [] } }
const UNSAFE: Verdict = {
  isSafe: false,
  reasons: ['3 pins would be under-replicated'],
  pins: { count: 3, examples: [{ cid: SHORT, name: 'a\u001b[2J', why: '1 of 2 replicas elsewhere' }] },
}

describe('peers check', () => {
  const checking = async (answer: () => Omit<PeerCheck, 'peer'>) => {
    const { api, host } = await startCluster()
    Object.assign(api, {
      peerCheck: async (peer: string) => ({ peer, ...answer() }),
      peersCheck: async (peers: string[]) => ({ peers, ...answer(), stop: UNSAFE }),
    })
    return (...args: string[]) => runProgram(['-l', host, 'peers', 'check', ...args])
  }

  it('prints both verdicts with reasons and example pins, as text and as JSON', async () => {
    const check = await checking(() => ({ stop: SAFE, wipe: UNSAFE }))
    expect((await check(OTHER)).stdout).toBe(
      `${OTHER}:\n  > Safe to stop: yes\n  > Safe to wipe: NO\n    3 pins would be under-replicated\n` +
        `    - ${SHORT} | a\\u001b[2J: 1 of 2 replicas elsewhere\n    - and 2 more\n`,
    )
    const json = await check('--enc', 'json', '--wipe', OTHER)
    expect(json.code).toBe(4)
    expect(JSON.parse(json.stdout)).toMatchObject({ stop: { safe: true }, wipe: { safe: false, pins: { count: 3 } } })
  })

  it.each([
    [SAFE, SAFE, [0, 0]],
    [SAFE, UNSAFE, [0, 4]],
    [UNSAFE, UNSAFE, [4, 4]],
  ])('bases the exit code on the stop verdict, or with --wipe on the wipe verdict (%#)', async (stop, wipe, codes) => {
    const check = await checking(() => ({ stop, wipe }))
    expect([(await check(OTHER)).code, (await check('--wipe', OTHER)).code]).toEqual(codes)
  })

  it('has other exit codes when the check itself fails', async () => {
    const check = await checking(() => {
      throw new ClusterError('STOPPED', {})
    })
    expect((await check(OTHER)).code).toBe(2)
    expect((await check()).code).toBe(1)
  })

  it('asks about several peers in one request, and about a repeated one as about one', async () => {
    const check = await checking(() => ({ stop: SAFE, wipe: SAFE }))
    expect(await check(OTHER, FAKE_PEER_ID)).toMatchObject({
      code: 4,
      stdout: expect.stringContaining(`${OTHER}, ${FAKE_PEER_ID} together:\n  > Safe to stop: NO`),
    })
    expect(JSON.parse((await check('--enc', 'json', OTHER, FAKE_PEER_ID)).stdout).peers).toEqual([OTHER, FAKE_PEER_ID])
    expect((await check(OTHER, OTHER)).code).toBe(0)
  })
})

it.each([`peers check ${OTHER}`, 'status --unavailable', 'status --under-replicated'])(
  '%s fails against a peer that does not count replicas',
  async (line) => {
    const older = createServer((req, res) => res.writeHead(req.url?.startsWith('/pins') ? 204 : 404).end())
    await once(older.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void older.close())
    const host = `http://127.0.0.1:${(older.address() as AddressInfo).port}`
    const { code, stdout } = await runProgram(['-l', host, ...line.split(' ')])
    expect(code).toBe(2)
    expect(stdout).toContain('does not count replicas')
  },
)

describe('status and pin ls', () => {
  const degraded = async () => {
    const { api, host } = await startCluster()
    for (const cid of [SHORT, LOST]) await api.pin(pinOf(cid))
    api.pinset.set(HEALTHY, { ...pinOf(HEALTHY), size: 1_500_000 })
    api.replicas.set(SHORT, { confirmed: 1, required: 2 })
    api.replicas.set(LOST, { confirmed: 0, required: 2 })
    api.replicas.set(HEALTHY, { confirmed: 2, required: 2 })
    Object.assign(api, { replicaHealth: async () => ({ underReplicated: 2, unavailable: 1 }) })
    return { api, run: (...args: string[]) => runProgram(['-l', host, ...args]) }
  }

  it.each([
    ['--under-replicated', [SHORT, LOST]],
    ['--unavailable', [LOST]],
  ])('status %s selects by replicas', async (flag, cids) => {
    const { run } = await degraded()
    expect((await run('status', flag)).stdout.match(/^\w+/gm)).toEqual(cids)
  })

  it('status rejects a replica filter combined with CIDs, which would be ignored', async () => {
    const { run } = await degraded()
    expect(await run('status', '--unavailable', HEALTHY)).toMatchObject({ code: 1, stdout: '' })
  })

  it.each([
    [HEALTHY, '    Size: 1.5 MB'],
    [SHORT, '    Replicas: 1 of 2 | UNDER-REPLICATED'],
    [LOST, '    Replicas: 0 of 2 | UNAVAILABLE'],
  ])('status %s ends with "%s"', async (cid, line) => {
    const { run } = await degraded()
    expect((await run('status', cid)).stdout.split('\n').slice(3)).toEqual([line, ''])
  })

  it('pin ls ends a line with the size, if it is known', async () => {
    const { run } = await degraded()
    expect((await run('pin', 'ls', HEALTHY)).stdout).toMatch(/\| Added: unknown \| Size: 1\.5 MB\n$/)
    expect((await run('pin', 'ls', LOST)).stdout).not.toContain('Size')
  })

  it('status of all pins prints the counts on stderr', async () => {
    const { api, run } = await degraded()
    expect((await run('status')).stderr).toBe('')
    api.readiness = { ...api.readiness, replicas: { underReplicated: 2, unavailable: 1 } }
    expect((await run('status')).stderr).toBe(
      '2 pins are under-replicated: see `ipfs-cluster-ctl status --under-replicated`\n' +
        '1 pin is unavailable: see `ipfs-cluster-ctl status --unavailable`\n',
    )
  })
})
