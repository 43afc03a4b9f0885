import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Reads the Node flags from the regular launcher script, so that releases use the same ones. */
export function nodeFlags(app: 'service' | 'ctl' = 'service'): readonly string[] {
  const script = join(import.meta.dirname, `../../apps/${app}/bin/ipfs-cluster-${app}`)
  const [, flags] = /^flags='(.*)'$/m.exec(readFileSync(script, 'utf8')) ?? []
  if (flags === undefined) throw new Error(`${script} has no flags='…' line`)
  return flags.split(' ')
}
