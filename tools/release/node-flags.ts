import { readFileSync } from 'node:fs'
import { join } from 'node:path'

const START_SCRIPT = join(import.meta.dirname, '../../apps/service/bin/ipfs-cluster-service')

/** Reads the Node flags from the regular launcher script, so that releases use the same ones. */
export function nodeFlags(): readonly string[] {
  const [, flags] = /^flags='(.*)'$/m.exec(readFileSync(START_SCRIPT, 'utf8')) ?? []
  if (flags === undefined) throw new Error(`${START_SCRIPT} has no flags='…' line`)
  return flags.split(' ')
}
