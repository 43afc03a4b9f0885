import { execFile } from 'node:child_process'
import { mkdtemp, readFile, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { environmentOf, Program, reservePortOffset } from '@cluster/tools/harness'
import { expect, onTestFinished } from 'vitest'
import { blocksIn } from './terminal.ts'

/** The commands of the top-level README, for the tests that run them. */

export const ROOT = join(import.meta.dirname, '../../..')
export const README = await readFile(join(ROOT, 'README.md'), 'utf8')

const [QUICK_START = '', ...others] = blocksIn(README, 'sh')
export const [ADD_A_FILE = '', BACK_UP = '', FIRST_PEER = '', NEW_MACHINE = '', USE_S3 = ''] = others
export const [[INSTALL = '', START = ''] = [], TEST = []] = QUICK_START.split('\n').map((line) =>
  line.replace(/ *#.*/, '').split(' && '),
)
export const [IMPORT_EXAMPLE = ''] = blocksIn(README, 'js')

/** Returns a command, after checking that the README has it in a sentence. */
export function inlineCommand(command: string): string {
  expect(README).toContain(`\`${command}\``)
  return command
}

/**
 * A reader of the README, in a directory that has this checkout's programs. Only the ports and the directory differ, so
 * that the user's own cluster can keep running.
 */
export async function createReader() {
  const home = await mkdtemp(join(tmpdir(), 'readme reader-'))
  onTestFinished(() => rm(home, { recursive: true, force: true }))
  await symlink(join(ROOT, 'node_modules'), join(home, 'node_modules'))
  const offset = await reservePortOffset()
  const withOffset = (text: string) => text.replaceAll('127.0.0.1:9094', `127.0.0.1:${9094 + offset}`)
  const env = { ...environmentOf(home), IPFS_CLUSTER_HOST: withOffset('http://127.0.0.1:9094') }
  const [exportPath] = ADD_A_FILE.split('\n')
  const { scripts } = JSON.parse(await readFile(join(ROOT, 'package.json'), 'utf8'))
  return {
    home,
    withOffset,
    run: async (script: string): Promise<string> =>
      (await promisify(execFile)('sh', ['-ec', `${exportPath}\n${script}`], { cwd: home, env })).stdout,
    /** Runs a command `npx pnpm SCRIPT` as pnpm does. npx itself would write to its cache, and may ask the registry. */
    start(command: string): Program {
      const script = command.replace(/^npx pnpm (\w+)/, (_, name: string) => scripts[name])
      const line = `${exportPath}\nexec ${script} --port-offset ${offset} --data "$HOME/.cluster"`
      return new Program('sh', ['-ec', line], { cwd: ROOT, env })
    },
  }
}
