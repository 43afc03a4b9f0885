import { spawnSync } from 'node:child_process'
import { chown, lstat, mkdir, mkdtemp, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { makeFolder, onDisk, writeDurably } from '@cluster/runtime/files'
import { expect, it, onTestFinished } from 'vitest'

it('creates a directory and its parents with mode 0700, and leaves an existing one unchanged', async () => {
  const root = await mkdtemp(join(tmpdir(), 'folders-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const folder = join(root, 'a/b/c')
  await Promise.all([makeFolder(folder), makeFolder(folder)])
  await makeFolder(folder)
  expect((await stat(folder)).mode & 0o777).toBe(0o700)
})

it('reports the path when a directory cannot be created', async () => {
  const below = join(import.meta.filename, 'below a file')
  const places = [import.meta.filename, below, ...(process.platform === 'linux' ? ['/proc/nothing/here'] : [])]
  for (const file of places) {
    await expect(onDisk(file, () => makeFolder(file))).rejects.toMatchObject({ code: 'DISK_FAILED', data: { file } })
  }
})

it('replaces a file atomically with mode 0600, ignoring a temporary file left by a crash', async () => {
  const root = await mkdtemp(join(tmpdir(), 'files-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const file = join(root, 'file')
  await writeFile(file, 'old and longer', { mode: 0o644 })
  await writeFile(`${file}.tmp`, 'half of it', { mode: 0o666 })
  await writeDurably(file, Uint8Array.of(0, 255))
  expect([...(await readFile(file))]).toEqual([0, 255])
  expect((await stat(file)).mode & 0o777).toBe(0o600)
  expect(await readdir(root)).toEqual(['file'])
})

it('leaves no temporary file on failure', async () => {
  const root = await mkdtemp(join(tmpdir(), 'files-'))
  onTestFinished(() => rm(root, { recursive: true }))
  await mkdir(join(root, 'folder'))
  await expect(writeDurably(join(root, 'folder'), 'new')).rejects.toMatchObject({ code: 'EISDIR' })
  expect(await readdir(root)).toEqual(['folder'])
})

it('follows a symbolic link', async () => {
  const root = await mkdtemp(join(tmpdir(), 'files-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const link = join(root, 'link')
  await writeFile(join(root, 'file'), 'old')
  await symlink('file', link)
  await writeDurably(link, 'new')
  expect(await readFile(join(root, 'file'), 'utf8')).toBe('new')
  expect((await lstat(link)).isSymbolicLink()).toBe(true)
  expect((await readdir(root)).sort()).toEqual(['file', 'link'])
})

it('preserves the owner when run as root', async ({ skip }) => {
  skip(process.getuid?.() !== 0, 'needs root')
  const root = await mkdtemp(join(tmpdir(), 'files-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const file = join(root, 'file')
  await writeFile(file, 'old')
  await chown(file, 65_534, 65_533)
  await writeDurably(file, 'new')
  expect(await stat(file)).toMatchObject({ uid: 65_534, gid: 65_533, size: 3 })
})

/** Whether this machine can create bind mounts, which requires Linux with unprivileged mount namespaces. */
const canMount = spawnSync('unshare', ['-rm', 'true']).status === 0

it('overwrites a bind-mounted file, as in a container', async ({ skip }) => {
  skip(!canMount, 'needs mount namespaces')
  const root = await mkdtemp(join(tmpdir(), 'files-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const [outside, inside] = [join(root, 'outside'), join(root, 'inside')]
  for (const path of [outside, inside]) await writeFile(path, 'old and longer')
  const program = `
    import { writeDurably } from '${join(import.meta.dirname, '../src/files.ts')}'
    await writeDurably('${inside}', 'new')`
  const node = [process.execPath, '--conditions=@cluster/source', '--input-type=module', '-e', program]
  const mounted = ['-rm', 'sh', '-c', 'mount --bind "$0" "$1" && shift && exec "$@"', outside, inside, ...node]
  expect(spawnSync('unshare', mounted, { encoding: 'utf8' })).toMatchObject({ status: 0, stderr: '' })
  expect(await readFile(outside, 'utf8')).toBe('new')
  expect((await readdir(root)).sort()).toEqual(['inside', 'outside'])
})
