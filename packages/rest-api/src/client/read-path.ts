import { realpathSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { sizeHintsOf, sourceOf, walk } from '@cluster/importer/disk'
import { type AddSource, addOptionsOf } from '@cluster/interface'
import type { PathReader } from './upload.ts'

/** Reads a file or a folder as `ipfs-cluster-ctl add -r` does, except that it follows a path which is a symbolic link. */
export const readPath: PathReader = async (given, hidden) => {
  // With an unset variable, the working directory would otherwise be uploaded.
  if (given === '') throw new TypeError('cannot upload an empty path')
  const path = typeof given === 'string' ? given : fileURLToPath(given)
  const root = realpathSync.native(path)
  const name = basename(resolve(path))
  const skipped: string[] = []
  function* sources(): Generator<AddSource> {
    for (const entry of walk(root, { hidden, onHidden: (each) => skipped.push(each) }))
      yield sourceOf({ ...entry, name: name + entry.name.slice(basename(root).length) }, {})
  }
  return { input: sources(), sizes: await sizeHintsOf([root], { hidden }, addOptionsOf()), skipped }
}
