import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, existsSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { describe, expect, it, onTestFinished } from 'vitest'
import { holderOfFolder, lockFolder } from '../src/lock.ts'
import { temporaryFolder } from './folder.ts'

const NOBODY = 65_534
const SOURCE = JSON.stringify(join(import.meta.dirname, '..', 'src', 'lock.ts'))

/** Holds the lock until it is killed. */
const HOLDER = `
const { lockFolder } = await import(${SOURCE})
await lockFolder(process.argv[1])
process.stdout.write('locked')
setInterval(() => {}, 1_000_000)`

/** A script that takes the lock as a user other than root, and prints the result. */
const AS_NOBODY = `
const { lockFolder } = await import(${SOURCE})
if (process.getuid() === 0) process.setuid(${NOBODY})
process.stdout.write(await lockFolder(process.argv[1]).then(() => 'locked', String))`

function run(program: string, folder: string) {
  const args = ['--conditions=@cluster/source', '--input-type=module', '-e', program, folder]
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  return child
}

async function holderOf(folder: string): Promise<ChildProcess> {
  const child = run(HOLDER, folder)
  await once(child.stdout, 'data')
  return child
}

describe('the lock of a folder', () => {
  it('makes the folder, leaves the file empty as Go wants it, and removes it', async () => {
    const folder = join(temporaryFolder(), 'a', 'b')
    const lock = await lockFolder(folder)
    expect(statSync(folder).mode & 0o777).toBe(0o700)
    expect(statSync(join(folder, 'cluster.lock')).size).toBe(0)
    lock.release()
    lock.release()
    expect(existsSync(join(folder, 'cluster.lock'))).toBe(false)
  })

  it('is not given twice, not even to the same process', async () => {
    const folder = temporaryFolder()
    const lock = await lockFolder(folder)
    await expect(lockFolder(folder)).rejects.toMatchObject({ code: 'LOCKED' })
    lock.release()
    const next = await lockFolder(folder)
    next.release()
  })

  it('of another process names its pid, and ends with kill -9', async () => {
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

  it('does not take a file of something else', async () => {
    const folder = temporaryFolder()
    writeFileSync(
      join(folder, 'cluster.lock'),
      'this is the content of some other program, and long enough\n'.repeat(9),
    )
    await expect(lockFolder(folder)).rejects.toThrow('it is not empty, so it is no lock file')
  })

  it('is not taken with a file that may only be read, as root leaves one behind: others could take it, too', async () => {
    const folder = temporaryFolder()
    writeFileSync(join(folder, 'cluster.lock'), '', { mode: 0o444 })
    // Root may write to everything.
    if (process.getuid?.() === 0) chownSync(folder, NOBODY, NOBODY)
    expect(await text(run(AS_NOBODY, folder).stdout)).toMatch(/cluster\.lock: this user may not write to it: remove it/)
    const lock = process.getuid?.() === 0 ? await lockFolder(folder) : undefined
    if (lock === undefined) return
    expect(await text(run(AS_NOBODY, folder).stdout)).toContain(`another process (${process.pid}) already uses`)
    lock.release()
  })

  it('fails where a file stands in the place of the folder', async () => {
    const file = join(temporaryFolder(), 'file')
    writeFileSync(file, '')
    await expect(lockFolder(file)).rejects.toMatchObject({ code: 'DISK_FAILED' })
  })
})
