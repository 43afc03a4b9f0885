import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { NEEDS_ROOT } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, expectPins, pin } from '../src/pins.ts'
import { walOf } from '../src/state.ts'

/** Returns the offset at which a file's written data ends. */
const endOf = (file: string) => readFileSync(file).findLastIndex((byte) => byte !== 0) + 1

/** Ways to corrupt a peer's directory. Each returns the file that the error message must name. */
const DAMAGES: Readonly<Record<string, (folder: string) => string>> = {
  'a truncated log': (folder) => {
    truncateSync(walOf(folder), Math.floor(endOf(walOf(folder)) / 2))
    return walOf(folder)
  },
  'an empty log': (folder) => {
    truncateSync(walOf(folder), 0)
    return walOf(folder)
  },
  'a log with a zeroed tail': (folder) => {
    const bytes = readFileSync(walOf(folder))
    writeFileSync(walOf(folder), bytes.fill(0, Math.floor(endOf(walOf(folder)) / 2)))
    return join(folder, 'raft/wal')
  },
  'a missing log': (folder) => {
    rmSync(walOf(folder))
    return join(folder, 'raft/wal')
  },
  'a join intent that is invalid JSON': (folder) => {
    writeFileSync(join(folder, 'raft.join'), '{"format":1,')
    return join(folder, 'raft.join')
  },
  'a join intent without peers': (folder) => {
    writeFileSync(join(folder, 'raft.join'), '{"format":1,"addresses":["nonsense"]}')
    return join(folder, 'raft.join')
  },
}

async function peerWithPins(cluster: TestCluster): Promise<Peer> {
  const peer = await cluster.addPeer(NO_IPFS)
  peer.start()
  await peer.ready()
  const cids = Array.from({ length: 20 }, (_, n) => cidOf(`pin ${n}`))
  for (const cid of cids) await pin(peer, cid)
  // List the pins, which ensures that they have been applied to the pinset database on disk. The peer later detects a
  // truncated raft log by comparing the log with that database.
  await expectPins(peer, cids)
  await peer.kill()
  return peer
}

describe('corrupt files', () => {
  it('fail startup with exit code 7 and the file name, without discarding data', async () => {
    await using cluster = await TestCluster.create()
    const peer = await peerWithPins(cluster)
    const { folder } = peer.setup
    const good = `${folder}.good`
    cpSync(folder, good, { recursive: true })
    for (const [name, damage] of Object.entries(DAMAGES)) {
      const file = damage(folder)
      for (const again of [1, 2]) {
        peer.log = ''
        peer.start()
        expect(await peer.exited(), `${name}, start ${again}\n${peer.tail()}`).toBe(7)
        expect(peer.log, name).toContain(`error starting cluster: ${file} is corrupt at byte `)
        expect(readdirSync(folder), name).not.toContain('raft.old.0')
      }
      rmSync(folder, { recursive: true })
      cpSync(good, folder, { recursive: true })
    }
    peer.start()
    await peer.ready()
    await expectPins(
      peer,
      Array.from({ length: 20 }, (_, n) => cidOf(`pin ${n}`)),
    )
  })
})

it('a corrupt snapshot is harmless, and a truncated one loses no pins, even with no other peer', async () => {
  await using cluster = await TestCluster.create()
  const [peer, joiner] = await cluster.addPeers(2, NO_IPFS)
  if (!peer || !joiner) throw new Error('two peers')
  const raft = { snapshot_interval: '100ms', snapshot_threshold: 10, trailing_logs: 1 }
  await peer.configure(Object.fromEntries(Object.entries(raft).map(([key, value]) => [`consensus.raft.${key}`, value])))
  const start = async () => {
    peer.start()
    await peer.ready()
  }
  await start()
  const cids = Array.from({ length: 40 }, (_, n) => cidOf(`pin ${n}`))
  for (const cid of cids) await pin(peer, cid)
  const folder = join(peer.setup.folder, 'raft/snapshots')
  const change = async (damage: (bytes: Buffer) => Uint8Array) => {
    const snapshots = () => readdirSync(folder).filter((name) => name.endsWith('.snapshot'))
    await within(10_000, [peer], async () => expect(snapshots()).not.toEqual([]))
    await peer.kill()
    for (const name of snapshots()) writeFileSync(join(folder, name), damage(readFileSync(join(folder, name))))
  }
  await change((bytes) => bytes.fill(0, 100, 200))
  await start()
  await expectPins(peer, cids)
  joiner.start({ args: ['--bootstrap', peer.address] })
  await joiner.ready()
  await expectPins(joiner, cids)
  // Use --force: these peers have no IPFS, so none of them can confirm that it holds a replica.
  await peer.ctlOk('peers', 'rm', '--force', joiner.id)

  await change((bytes) => bytes.subarray(0, -20))
  peer.start()
  expect(await peer.exited()).toBe(7)
  expect(peer.log).toMatch(/error starting cluster: .*\.snapshot is corrupt at byte .*`state export --damaged`/)
  const pins = join(cluster.folder, 'pins.json')
  for (const line of [`export --damaged --file ${pins}`, 'cleanup --force', `import --force ${pins}`]) {
    const { code, stderr } = await peer.service(['state', ...line.split(' ')])
    expect(code, `${line}: ${stderr}`).toBe(0)
  }
  await start()
  await expectPins(peer, cids)
})

const run = promisify(execFile)

describe('a disk', NEEDS_ROOT, () => {
  it('that is full at first start is usable again once space is freed', async () => {
    await using cluster = await TestCluster.create()
    const peer = await cluster.addPeer(NO_IPFS)
    const data = join(cluster.folder, 'disk')
    mkdirSync(data)
    await run('mount', ['-t', 'tmpfs', '-o', 'size=512k', 'tmpfs', data])
    try {
      await peer.configure({ 'consensus.raft.data_folder': join(data, 'raft') })
      peer.start()
      expect(await peer.exited()).toBe(6)
      expect(peer.log).toMatch(/error starting cluster: cannot write .*raft.*ENOSPC/)
      await run('mount', ['-o', 'remount,size=40m', data])
      peer.start()
      await peer.ready()
      await pin(peer, cidOf('acknowledged'))
      expect(await peer.stop()).toBe(0)
    } finally {
      if (peer.running) await peer.kill()
      await run('umount', [data])
    }
  })

  it('that is read-only is reported with exit code 6', async () => {
    await using cluster = await TestCluster.create()
    const peer = await peerWithPins(cluster)
    const { folder } = peer.setup
    await run('mount', ['--bind', folder, folder])
    try {
      await run('mount', ['-o', 'remount,bind,ro', folder])
      peer.start()
      expect(await peer.exited()).toBe(6)
      expect(peer.log).toMatch(new RegExp(`error .*${folder}`))
    } finally {
      await run('umount', [folder])
    }
    peer.start()
    await peer.ready()
    await expectPins(peer, [cidOf('pin 0')])
  })
})
