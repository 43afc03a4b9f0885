import { readFile } from 'node:fs/promises'
import { join } from 'node:path'

/** Reads the Node flags from a program's regular launcher script, so that the archives use the same ones. */
export async function nodeFlags(program: 'service' | 'ctl'): Promise<string> {
  const launcher = join(import.meta.dirname, `../../apps/${program}/bin/ipfs-cluster-${program}`)
  const [, flags] = /^flags='(.*)'$/m.exec(await readFile(launcher, 'utf8')) ?? []
  if (flags === undefined) throw new Error(`${launcher} has no flags='…' line`)
  return flags
}
