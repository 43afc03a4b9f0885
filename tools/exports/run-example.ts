import { execFile } from 'node:child_process'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'

export const PACKAGES = join(import.meta.dirname, '../../packages')

/** Only catches a program that never exits. */
const TIMEOUT_MS = 120_000

export const scratchFolder = (): ReturnType<typeof mkdtempDisposable> => mkdtempDisposable(join(tmpdir(), 'example-'))

/**
 * Runs a program, and returns the lines that it prints. Its imports resolve in the package `name`, as they do for a user
 * of that package. Everything that it writes goes to `folder`, so that no run leaves files in the checkout.
 */
export async function runExample(
  name: string,
  program: string,
  folder: string,
  variables: Readonly<Record<string, string>> = {},
): Promise<string[]> {
  const flags = ['--conditions=@cluster/source', '--disable-warning=ExperimentalWarning', '--input-type=module']
  const code = `process.chdir(process.env.FOLDER);${program}`
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, '--eval', code], {
    cwd: join(PACKAGES, name),
    timeout: TIMEOUT_MS,
    env: { ...process.env, ...variables, FOLDER: folder, TMPDIR: folder },
  })
  return stdout.trimEnd().split('\n')
}
