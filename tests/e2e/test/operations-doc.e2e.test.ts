import { execFileSync } from 'node:child_process'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { eventually } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import { commandsOf } from '../src/pages.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, pin } from '../src/pins.ts'

/** Kubo commands are skipped here: whole-cluster-doc.kubo.long.test.ts runs them. */
const isForKubo = (line: string) => line.startsWith('ipfs ')

async function pinsOf(peer: Peer): Promise<Record<string, string>> {
  const text = await (await fetch(`${peer.restUrl}/allocations?consistent=true`)).text()
  const pins = text.split('\n').filter((line) => line !== '')
  return Object.fromEntries(pins.map((line) => JSON.parse(line)).map(({ cid, name }) => [cid, name]))
}

/** Restarts the peers one at a time under a continuous write load. Returns the CIDs of the acknowledged pins. */
async function rollingRestart(peers: readonly Peer[]): Promise<string[]> {
  const acknowledged: string[] = []
  let isDone = false
  const writing = (async () => {
    for (let n = 0; !isDone; n++) {
      const peer = peers.find(({ running }) => running)
      const cid = cidOf(`while peers are restarted ${n}`)
      // A stopping peer may reject the write. It is then unacknowledged, and a real client would retry elsewhere.
      const done =
        peer &&
        (await pin(peer, cid).then(
          () => true,
          () => false,
        ))
      if (done) acknowledged.push(cid)
    }
  })()
  for (const peer of peers) {
    expect(await peer.stop()).toBe(0)
    peer.start()
    const { code, stdout } = await peer.service(['status', '--wait', '1m'])
    expect({ code, stdout }).toMatchObject({ code: 0, stdout: expect.stringMatching(/^READY/) })
  }
  isDone = true
  await writing
  return acknowledged
}

it('the commands in backup.md, troubleshooting.md and upgrading.md work and lose no write', async () => {
  await using cluster = await TestCluster.create()
  const peers = await cluster.addPeers(3, NO_IPFS)
  const [first] = peers
  const fresh = await cluster.addPeer({ ...NO_IPFS, secret: '11'.repeat(32) })
  if (first === undefined) throw new Error('expected a peer')
  await cluster.startFixed(peers)
  const names = Object.fromEntries(Array.from({ length: 100 }, (_, n) => [cidOf(`pin ${n}`), `pin ${n}`]))
  for (const [cid, name] of Object.entries(names)) await pin(first, cid, `?name=${encodeURIComponent(name)}`)
  const file = join(cluster.folder, 'pins.backup')

  const service = async (peer: Peer, line: string, input = ''): Promise<string> => {
    const args = line.replace('pins.backup', file).split(' ').slice(1)
    const { code, stdout, stderr } = await peer.service(args, {}, input)
    expect({ line, code, stderr }).toMatchObject({ code: 0 })
    return stdout
  }
  const ctl = (line: string) => first.ctlOk(...line.replace('pins.backup', file).split(' ').slice(1))
  const steps: Record<string, (line: string) => Promise<void>> = {
    'ipfs-cluster-ctl backup pins.backup': async (line) => {
      expect(await ctl(line)).toMatch(/^100 pins as of log entry \d+: /)
    },
    'ipfs-cluster-ctl restore --dry-run pins.backup': async (line) => {
      const [gone = '', renamed = ''] = Object.keys(names)
      await first.ctlOk('pin', 'rm', '--no-status', gone)
      await pin(first, renamed, '?name=other')
      await pin(first, cidOf('later'))
      const plan = await ctl(line)
      expect(plan.split('\n').filter((text) => /^(add|change|keep) /.test(text))).toHaveLength(3)
      expect(Object.keys(await pinsOf(first))).toHaveLength(100)
    },
    'ipfs-cluster-ctl restore --wait pins.backup': async () => {
      // Without IPFS, the pins return and their content does not.
      const { code, stdout } = await first.ctl('restore', '--wait', '--wait-timeout', '1s', file)
      expect(stdout).toContain('1 added, 0 changed')
      expect(code).not.toBe(0)
      const [, renamed = ''] = Object.keys(names)
      expect(await pinsOf(first)).toEqual({ ...names, [renamed]: 'other', [cidOf('later')]: '' })
    },
    'ipfs-cluster-service state restore --dry-run pins.backup': async (line) => {
      expect(await service(fresh, line)).toContain('100 added, 0 changed, 0 removed')
    },
    'ipfs-cluster-service state restore pins.backup': async (line) => {
      await service(fresh, line, 'y\n')
    },
    'ipfs-cluster-service state verify': async (line) => {
      expect(await service(fresh, line)).toContain('PASS  pinset: 100 pins match the log')
      fresh.start()
      await fresh.ready()
      expect(await pinsOf(fresh)).toEqual(names)
    },
    // Without IPFS, verify reports errors, so its exit code is not checked.
    'ipfs-cluster-ctl verify': async (line) => {
      expect((await first.ctl(...line.split(' ').slice(1))).stdout).toContain('peer0')
    },
    'ipfs-cluster-service status': async (line) => {
      expect(await service(first, line)).toMatch(/^READY; .*; 3 of 3 peers up; up to date; IPFS fails: /)
    },
    'ipfs-cluster-service doctor': async () => {
      expect((await first.service(['doctor'])).stdout).toMatch(/^FAIL {2}IPFS: .* Fix: start the IPFS daemon/m)
    },
    'ipfs-cluster-ctl health alerts': async (line) => {
      await ctl(line)
    },
    'ipfs-cluster-ctl status --filter error': async (line) => {
      await ctl(line)
    },
    'ipfs-cluster-ctl pin explain CID': async (line) => {
      const explained = await ctl(line.replace('CID', cidOf('pin 50')))
      expect(explained.match(/Cause: +IPFS on this peer is unreachable: .*\n +Fix: +start/g)).toHaveLength(3)
    },
    'ipfs-cluster-ctl recover': async (line) => {
      await ctl(line)
    },
    'ipfs-cluster-service upgrade-check': async (line) => {
      const report = await service(first, line)
      expect(report).toMatch(/PASS {2}data: .* has format 3/)
      expect(report).toMatch(/PASS {2}peers: 3 of 3 are up/)
    },
    'ipfs-cluster-service status --wait 5m': async () => {
      const acknowledged = await rollingRestart(peers)
      expect(acknowledged.length).toBeGreaterThan(10)
      const held = await pinsOf(first)
      expect(acknowledged.filter((cid) => !(cid in held))).toEqual([])
    },
    'ipfs-cluster-ctl finalize-upgrade': async (line) => {
      expect(await ctl(line)).toContain('raft.before-5.backup')
      for (const { setup } of peers)
        expect(await readFile(join(setup.folder, 'raft.format'), 'utf8')).toContain('"format":5')
    },
    'ipfs-cluster-service config show': async (line) => {
      const shown = await service(first, line)
      expect(shown).toMatch(/^cluster\.peername = "peer0" {2}\(.*service\.json\)$/m)
      expect(shown).not.toContain(cluster.secret)
    },
    'ipfs-cluster-service config check': async (line) => {
      await first.configure({ 'cluster.replication_factor_min': 1, 'cluster.replication_factor_max': 2 })
      expect(await service(first, line)).toMatch(/^PASS {2}service\.json/)
    },
    'ipfs-cluster-ctl config reload': async (line) => {
      expect(await ctl(line)).toContain('changed: cluster.replication_factor_max 2, was -1')
      await first.configure({ 'cluster.replication_factor_max': 3, 'cluster.peername': 'new' })
      first.signal('SIGHUP')
      await eventually(() => /need a restart.*cluster\.peername/.test(first.log))
      await writeFile(join(first.setup.folder, 'service.json'), '{')
      first.signal('SIGHUP')
      await eventually(() => first.log.includes('keeping the current configuration'))
      // Without IPFS no peer can be allocated, so the pin fails. Its error message shows that the last valid
      // replication factor is still in effect.
      await expect(pin(first, cidOf('after reloads'))).rejects.toThrow('Wanted at most: 3')
    },
  }
  for (const page of ['backup', 'troubleshooting', 'upgrading']) {
    for (const line of await commandsOf(page)) {
      if (isForKubo(line)) continue
      const step = steps[line]
      expect(step, `no test step for this command in ${page}.md: ${line}`).toBeDefined()
      await step?.(line)
    }
  }
})

it('a peer backs up and migrates data in format 1', async () => {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer(NO_IPFS)
  const archive = join(import.meta.dirname, 'first-release.tar.gz')
  execFileSync('tar', ['-xzf', archive, '-C', peer.setup.folder])
  // Override the ports in the archived service.json, which may be in use on this machine.
  peer.start({ env: peer.initEnv })
  await peer.ready()
  expect(await pinsOf(peer)).toEqual({
    QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6: 'one',
    QmaRBkAqVsxHs1MnLUBeD7onrWyNnKYctSpBh4mkau5PFg: 'two',
  })
  const backup = join(peer.setup.folder, 'raft.before-3.backup')
  expect((await readFile(backup, 'utf8')).trimEnd().split('\n')).toHaveLength(3)
  expect(await peer.stop()).toBe(0)
  peer.start({ env: peer.initEnv })
  await peer.ready()
  expect(Object.keys(await pinsOf(peer))).toHaveLength(2)
})
