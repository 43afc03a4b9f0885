import { constants, existsSync, readFileSync } from 'node:fs'
import { cp, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { makeFolder } from '@cluster/runtime/files'
import { UsageError } from './usage-error.ts'

/** What npm and oclif change in a plugin directory. Plugins may keep other files there. */
const MANAGED = ['package.json', 'package-lock.json', 'node_modules']

const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

const remove = (path: string) => rm(path, { recursive: true, force: true })

/** Makes the installed packages of `to` a copy of those of `from`. Safe to repeat after an interruption. */
export async function copyPackages(from: string, to: string): Promise<void> {
  await makeFolder(to, 0o777)
  const options = {
    recursive: true,
    verbatimSymlinks: true,
    preserveTimestamps: true,
    mode: constants.COPYFILE_FICLONE,
  }
  for (const name of MANAGED) {
    await remove(join(to, name))
    if (existsSync(join(from, name))) await cp(join(from, name), join(to, name), options)
  }
}

/**
 * Runs a change of a plugin directory, and restores the packages if it fails. If the process is killed, the next call
 * restores them. `change` gets a temporary directory. Throws UsageError if another process is changing the directory.
 */
export async function withRollback(folder: string, change: (temporary: string) => Promise<void>): Promise<void> {
  const work = join(folder, '.change')
  const at = (name: string) => join(work, name)
  // The directory is named `backup` only while it is complete and still needed.
  const discard = async () => {
    if (existsSync(at('backup'))) await rename(at('backup'), at('discarded'))
    await remove(work)
  }
  const restore = async () => {
    if (existsSync(at('backup'))) await copyPackages(at('backup'), folder)
    await discard()
  }

  const pid = existsSync(at('pid')) ? Number(readFileSync(at('pid'), 'utf8')) : 0
  if (pid > 0 && pid !== process.pid && isRunning(pid))
    throw new UsageError(
      `process ${pid} is changing the plugins. Fix: wait for it, or if it is not, delete ${at('pid')}`,
    )
  await restore()
  await makeFolder(work, 0o777)
  await writeFile(at('pid'), String(process.pid), { flag: 'wx' })
  // Outlive npm, which a signal may also reach, to verify or restore the packages.
  const outlive = () => undefined
  for (const signal of STOP_SIGNALS) process.once(signal, outlive)
  try {
    await copyPackages(folder, at('partial'))
    await rename(at('partial'), at('backup'))
    await change(at('temporary'))
  } catch (err) {
    await restore()
    throw err
  } finally {
    for (const signal of STOP_SIGNALS) process.off(signal, outlive)
  }
  await discard()
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (err) {
    return !(err instanceof Error && 'code' in err && err.code === 'ESRCH')
  }
}
