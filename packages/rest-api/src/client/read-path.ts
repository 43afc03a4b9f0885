import { realpathSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { sizeHintsOf, sourceOf, walk } from '@cluster/importer/disk'
import { type AddSource, addOptionsOf, privacyOf } from '@cluster/interface'
import { RestError } from './rest-error.ts'
import type { PathReader } from './upload.ts'

/** Reads a file or a folder as `ipfs-cluster-ctl add -r` does, except that it follows a path which is a symbolic link. */
export const readPath: PathReader = async (given, { hidden, publish }) => {
  // With an unset variable, the working directory would otherwise be uploaded.
  if (given === '') throw new TypeError('cannot upload an empty path')
  const path = typeof given === 'string' ? given : fileURLToPath(given)
  const root = realpathSync.native(path)
  const name = basename(resolve(path))
  // The peer gets only the name of a link, so it cannot judge that of its target.
  if (publish && privacyOf(basename(root)) === 'secret') {
    const why = `${JSON.stringify(root)} may hold secrets`
    throw new RestError(400, `nothing was published: ${why}`, 'PUBLISH_REFUSED')
  }
  const skipped: string[] = []
  function* sources(): Generator<AddSource> {
    for (const entry of walk(root, { hidden, onHidden: (each) => skipped.push(each) }))
      yield sourceOf({ ...entry, name: name + entry.name.slice(basename(root).length) }, {})
  }
  return { input: sources(), sizes: await sizeHintsOf([root], { hidden }, addOptionsOf()), skipped }
}
