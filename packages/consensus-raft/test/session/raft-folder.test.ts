import { chmod, mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isClusterError } from '@cluster/interface'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { RaftFolder } from '../../src/storage/raft-folder.ts'
import { PEERS } from '../commands.ts'

let base: string
let folder: RaftFolder
beforeEach(async () => {
  base = await mkdtemp(join(tmpdir(), 'raft-folder-'))
  folder = new RaftFolder(join(base, 'raft'))
})
afterEach(() => rm(base, { recursive: true, force: true }))

/** Fills the directory with a single file that identifies it. */
const fill = async (mark: string): Promise<void> => {
  await folder.create()
  await writeFile(join(folder.path, 'mark'), mark)
}
const markOf = (name: string): Promise<string> => readFile(join(base, name, 'mark'), 'utf8')

test('an existing raft directory, such as a mount point, is closed to other users', async () => {
  await mkdir(folder.path)
  await chmod(folder.path, 0o755)
  await folder.create()
  expect((await stat(folder.path)).mode & 0o777).toBe(0o700)
})

describe('replacing the raft directory', () => {
  test('renames it and never deletes it, even without a snapshot', async () => {
    await fill('first')
    expect(await folder.replace(6)).toBe(join(base, 'raft.old.0'))
    expect(await markOf('raft.old.0')).toBe('first')
    expect(await readdir(base)).toEqual(['raft.old.0'])
  })

  test('rotates older backups up to the limit: eight rounds leave six', async () => {
    for (let round = 1; round <= 8; round++) {
      await fill(`round ${round}`)
      await folder.replace(6)
    }
    expect((await readdir(base)).sort()).toEqual([0, 1, 2, 3, 4, 5].map((n) => `raft.old.${n}`))
    expect(await Promise.all([0, 5].map((n) => markOf(`raft.old.${n}`)))).toEqual(['round 8', 'round 3'])
  })

  test('deletes the excess backups when the limit is lowered', async () => {
    for (let round = 1; round <= 4; round++) {
      await fill(`round ${round}`)
      await folder.replace(6)
    }
    await fill('last')
    await folder.replace(2)
    expect((await readdir(base)).sort()).toEqual(['raft.old.0', 'raft.old.1'])
    expect(await Promise.all([0, 1].map((n) => markOf(`raft.old.${n}`)))).toEqual(['last', 'round 4'])
  })

  test('does nothing for a missing or empty directory', async () => {
    expect(await folder.replace(6)).toBeUndefined()
    await folder.create()
    expect(await folder.replace(6)).toBeUndefined()
    expect(await readdir(base)).toEqual(['raft'])
  })

  test('installs a draft and keeps the old directory as a backup', async () => {
    await fill('old')
    const draft = new RaftFolder(join(base, 'draft'))
    await draft.keepName('new')
    expect(await folder.replaceBy(draft, 6)).toBe(join(base, 'raft.old.0'))
    expect(await folder.clusterId()).toBe('new')
    expect((await readdir(base)).sort()).toEqual(['raft', 'raft.old.0'])
  })

  test('leaves nothing for a later start to retry when a draft cannot be installed', async () => {
    await writeFile(folder.path, 'no folder')
    const draft = new RaftFolder(join(base, 'draft'))
    await draft.keepName('new')
    await expect(folder.replaceBy(draft, 6)).rejects.toSatisfy((err) => isClusterError(err, 'DISK_FAILED'))
    expect((await readdir(base)).sort()).toEqual(['draft', 'raft'])
  })

  test.each([
    ['before the old directory was moved: keeps the old one', true, 'old'],
    ['when there was no directory: installs the new one', false, 'new'],
  ])('recovers from a crash %s', async (_, hasOld, expected) => {
    await folder.rememberJoin([])
    const next = new RaftFolder(`${folder.path}.next`)
    await next.keepName('new')
    if (hasOld) await folder.keepName('old')
    await folder.settle()
    expect(await folder.clusterId()).toBe(expected)
    // The pending join (`raft.join`) is deleted only if the new directory is installed, not if the old one is kept.
    expect((await readdir(base)).sort()).toEqual(hasOld ? ['raft', 'raft.join'] : ['raft'])
  })

  test('fails without data loss if the path is not a directory', async () => {
    const file = new RaftFolder(join(base, 'file'))
    await writeFile(join(base, 'file'), 'content')
    await expect(file.replace(6)).rejects.toSatisfy((err) => isClusterError(err, 'DISK_FAILED'))
    expect(await readFile(join(base, 'file'), 'utf8')).toBe('content')
  })
})

describe('the cluster ID', () => {
  test('moves with the directory when that is replaced', async () => {
    await folder.keepName('one')
    await folder.replace(6)
    await folder.keepName('two')
    expect(await folder.clusterId()).toBe('two')
  })

  test('of an abandoned join is cleared when the log starts from scratch', async () => {
    await folder.keepName('one')
    await folder.markJoined(['/ip4/10.0.0.1/tcp/9096/p2p/12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'])
    await folder.disown()
    await folder.disown()
    expect(await folder.joinedThrough()).toBeUndefined()
    await folder.keepName('two')
    expect(await folder.clusterId()).toBe('two')
  })

  test('is overwritten by the one from raft, until the log continues as a new cluster', async () => {
    await folder.keepName('one')
    await folder.markJoined(['/ip4/10.0.0.1/tcp/9096/p2p/12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'])
    await folder.keepName('two')
    expect(await folder.clusterId()).toBe('two')
    await folder.forgetName()
    expect(await folder.clusterId()).toBeUndefined()
    expect(await folder.joinedThrough()).toHaveLength(1)
  })

  test('is reported with its file name when corrupt', async () => {
    await mkdir(folder.path)
    await writeFile(join(folder.path, 'cluster.json'), '{"format":1')
    await expect(folder.clusterId()).rejects.toThrow(/cluster\.json is corrupt/)
  })
})

describe('a pending join', () => {
  const addresses = ['/ip4/127.0.0.1/tcp/9096/p2p/12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M']

  test('survives restarts and a replaced directory, until it is cleared', async () => {
    await folder.rememberJoin(addresses)
    await fill('old state')
    await folder.replace(6)
    expect(await new RaftFolder(folder.path).joinIntent()).toMatchObject({ addresses })
    await folder.forgetJoin()
    await folder.forgetJoin()
    expect(await folder.joinIntent()).toBeUndefined()
  })

  test('has no addresses for a removed peer, until one is supplied', async () => {
    await folder.rememberRemoval()
    expect(await folder.joinIntent()).toEqual({ format: 1, addresses: [] })
    await folder.rememberJoin(addresses)
    expect(await folder.joinIntent()).toMatchObject({ addresses })
  })

  test('can be written before the directory exists', async () => {
    const deep = new RaftFolder(join(base, 'a', 'b', 'raft'))
    await deep.rememberJoin(addresses)
    expect(await deep.joinIntent()).toMatchObject({ addresses })
  })
})

describe('the start record of a peer without a log', () => {
  const record = { peerset: [PEERS[0], PEERS[1]], members: [PEERS[2]], isAnew: false }

  test('can exist before the directory, and survives its replacement', async () => {
    expect(await folder.startNote()).toBeUndefined()
    await folder.writeStartNote(record)
    await fill('old state')
    await folder.replace(6)
    expect(await new RaftFolder(folder.path).startNote()).toMatchObject(record)
    await folder.forgetStart()
    expect(await folder.startNote()).toBeUndefined()
  })

  test('is cleared when a draft replaces the directory', async () => {
    await folder.writeStartNote(record)
    await new RaftFolder(`${folder.path}.next`).create()
    await folder.settle()
    expect(await readdir(base)).toEqual(['raft'])
  })

  test('is reported with its file name when corrupt', async () => {
    await writeFile(join(base, 'raft.start'), '{"format":1}')
    await expect(folder.startNote()).rejects.toThrow(/raft\.start is corrupt/)
  })
})

test('the addresses of a join are recorded, and move with the directory', async () => {
  expect(await folder.joinedThrough()).toBeUndefined()
  await folder.markJoined(['/ip4/10.0.0.1/tcp/9096/p2p/12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'])
  expect(await folder.joinedThrough()).toEqual([
    '/ip4/10.0.0.1/tcp/9096/p2p/12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M',
  ])
  await folder.replace(6)
  expect(await folder.joinedThrough()).toBeUndefined()
})

test('clearing a pending join succeeds even if neither it nor the directory exists', async () => {
  await folder.forgetJoin()
  await new RaftFolder(join(base, 'missing', 'raft')).forgetJoin()
  await folder.rememberJoin(['/ip4/10.0.0.1/tcp/9096/p2p/12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'])
  await folder.forgetJoin()
  expect(await folder.joinIntent()).toBeUndefined()
})

test('a pending join without a peer ID is reported as corrupt, with its file name', async () => {
  for (const text of ['', '{"format":1,', '{"format":1,"addresses":["nonsense"]}']) {
    await writeFile(join(base, 'raft.join'), text)
    await expect(folder.joinIntent()).rejects.toMatchObject({
      code: 'DATA_DAMAGED',
      data: { file: join(base, 'raft.join') },
    })
  }
})

describe.each([
  ['raft/cluster.json', 'clusterId'],
  ['raft/origin.json', 'origin'],
  ['raft/joined.json', 'joinedThrough'],
  ['raft/voters.json', 'voterRecord'],
  ['raft.start', 'startNote'],
  ['raft.older', 'older'],
  ['raft.join', 'joinIntent'],
] as const)('%s', (name, read) => {
  test('is no reason for a cleanup when corrupt', async () => {
    await folder.create()
    await writeFile(join(base, name), '{')
    const fix = expect.not.stringContaining('cleanup')
    await expect(folder[read]()).rejects.toMatchObject({ code: 'DATA_DAMAGED', fix })
  })

  test('is not called corrupt when it cannot be read', async () => {
    await mkdir(join(base, name), { recursive: true })
    await expect(folder[read]()).rejects.toThrow(`cannot read ${join(base, name)}: `)
  })
})

describe('a raft directory that is a mount point', () => {
  const put = async (...files: readonly string[]) => {
    for (const file of files) {
      await mkdir(join(folder.path, file, '..'), { recursive: true })
      await writeFile(join(folder.path, file), '')
    }
  }
  const files = async () => (await readdir(folder.path, { recursive: true })).filter((name) => /\d$/.test(name)).sort()
  beforeEach(() => mkdir(join(folder.path, 'lost+found'), { recursive: true }))

  test('keeps its backups inside, and does not count them as content', async () => {
    for (const name of ['a1', 'a2', 'a3']) {
      await put(name)
      expect(await folder.replace(2)).toBe(join(folder.path, 'raft.old.0'))
    }
    expect(await files()).toEqual(['raft.old.0', 'raft.old.0/a3', 'raft.old.1', 'raft.old.1/a2'])
    expect([await folder.hasContent(), folder.backups().length, await readdir(base)]).toEqual([false, 2, ['raft']])
  })

  test.each([
    ['the old state was being moved out', ['raft.leaving/old1', 'old2', 'raft.next/new1', 'raft.next/new2']],
    ['the old state had been moved out', ['raft.old.0/old1', 'raft.old.0/old2', 'raft.next/new1', 'raft.next/new2']],
    ['the new state was being moved in', ['raft.old.0/old1', 'raft.old.0/old2', 'new1', 'raft.arriving/new2']],
  ])('has the complete new state after a crash when %s', async (_, left) => {
    await put(...left)
    expect(await folder.pending()).toBe('complete')
    await folder.settle()
    expect(await files()).toEqual(['new1', 'new2', 'raft.old.0', 'raft.old.0/old1', 'raft.old.0/old2'])
    expect(await folder.pending()).toBeUndefined()
  })
})
