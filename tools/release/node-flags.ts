import { readFile } from 'node:fs/promises'
import { join } from 'node:path'

const START_SCRIPT = join(import.meta.dirname, '../../apps/service/bin/ipfs-cluster-service')

/** What the script tells Node with which the programs start elsewhere. */
export async function nodeFlags(): Promise<readonly string[]> {
  const [, flags] = /^flags='(.*)'$/m.exec(await readFile(START_SCRIPT, 'utf8')) ?? []
  if (flags === undefined) throw new Error(`${START_SCRIPT} has no line with the flags of Node`)
  return flags.split(' ')
}
