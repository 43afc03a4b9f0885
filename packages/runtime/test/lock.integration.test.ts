import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, existsSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { needsUnprivileged, UNPRIVILEGED } from '@cluster/testkit-base'
import { describe, expect, it, onTestFinished } from 'vitest'
import { holderOfFolder, lockFolder } from '../src/lock.ts'

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'lock-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

const SOURCE = JSON.stringify(join(import.meta.dirname, '..', 'src', 'lock.ts'))

/** A script that takes the directory lock and holds it until its process is killed. */
const HOLDER = `
const { lockFolder } = await import(${SOURCE})
await lockFolder(process.argv[1])
process.stdout.write('locked')
setInterval(() => {}, 1_000_000)`

/** A script that tries to take the lock, and prints the result. */
const TRY_LOCK = `
const { lockFolder } = await import(${SOURCE})
process.stdout.write(await lockFolder(process.argv[1]).then(() => 'locked', String))`

function run(program: string, folder: string, enter: readonly string[] = []) {
  const args = ['--conditions=@cluster/source', '--input-type=module', '-e', program, folder]
  const [file = '', ...rest] = [...enter, process.execPath, ...args]
  const child = spawn(file, rest, { stdio: ['ignore', 'pipe', 'inherit'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  return child
}

async function holderOf(folder: string): Promise<ChildProcess> {
  const child = run(HOLDER, folder)
  await once(child.stdout, 'data')
  return child
}

describe('the directory lock', () => {
  it('creates the directory, keeps the file empty as Go requires, and removes it on release', async () => {
    const folder = join(temporaryFolder(), 'a', 'b')
    const lock = await lockFolder(folder)
    expect(statSync(folder).mode & 0o777).toBe(0o700)
    expect(statSync(join(folder, 'cluster.lock')).size).toBe(0)
    lock.release()
    lock.release()
    expect(existsSync(join(folder, 'cluster.lock'))).toBe(false)
  })

  it('cannot be taken twice, not even by the same process', async () => {
    const folder = temporaryFolder()
    const lock = await lockFolder(folder)
    await expect(lockFolder(folder)).rejects.toMatchObject({ code: 'LOCKED' })
    lock.release()
    const next = await lockFolder(folder)
    next.release()
  })

  it('reports the pid of another holder, and is released by kill -9', async () => {
    const folder = temporaryFolder()
    const child = await holderOf(folder)
    const { pid } = child
    await expect(lockFolder(folder)).rejects.toMatchObject({ code: 'LOCKED', data: { folder, pid } })
    expect(holderOfFolder(folder)).toBe(pid)
    child.kill('SIGKILL')
    await once(child, 'exit')
    expect(existsSync(join(folder, 'cluster.lock'))).toBe(true)
    const lock = await lockFolder(folder)
    lock.release()
  })

  it('rejects a non-empty file', async () => {
    const folder = temporaryFolder()
    writeFileSync(
      join(folder, 'cluster.lock'),
      'this is the content of some other program, and long enough\n'.repeat(9),
    )
    await expect(lockFolder(folder)).rejects.toThrow('it is not empty, so it is not a lock file')
  })

  it(
    'rejects a read-only file such as root leaves behind, which would not exclude other processes',
    needsUnprivileged(),
    async () => {
      const folder = temporaryFolder()
      writeFileSync(join(folder, 'cluster.lock'), '', { mode: 0o444 })
      expect(await text(run(TRY_LOCK, folder, UNPRIVILEGED).stdout)).toMatch(
        /cluster\.lock: it is not writable by this user: remove the lock file/,
      )
    },
  )

  it('names the holder of a lock file that this user cannot write', needsUnprivileged(), async () => {
    const folder = temporaryFolder()
    const lock = await lockFolder(folder)
    chmodSync(join(folder, 'cluster.lock'), 0o444)
    expect(await text(run(TRY_LOCK, folder, UNPRIVILEGED).stdout)).toContain(
      `another process (${process.pid}) is already using`,
    )
    lock.release()
  })

  it('fails if the directory path is a file', async () => {
    const file = join(temporaryFolder(), 'file')
    writeFileSync(file, '')
    await expect(lockFolder(file)).rejects.toMatchObject({ code: 'DISK_FAILED' })
  })
})
