import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect } from 'vitest'
import { blocksIn } from './terminal.ts'

/** The commands of the top-level README, for the tests that run them. */

export const ROOT = join(import.meta.dirname, '../../..')
export const README = await readFile(join(ROOT, 'README.md'), 'utf8')

const [QUICK_START = '', ...others] = blocksIn(README, 'sh')
export const [ADD_A_FILE = '', FIRST_PEER = '', NEW_MACHINE = ''] = others
export const [[INSTALL = '', START = ''] = [], TEST = []] = QUICK_START.split('\n').map((line) =>
  line.replace(/ *#.*/, '').split(' && '),
)
export const [IMPORT_EXAMPLE = ''] = blocksIn(README, 'js')

/** Returns a command, after checking that the README has it in a sentence. */
export function inlineCommand(command: string): string {
  expect(README).toContain(`\`${command}\``)
  return command
}
