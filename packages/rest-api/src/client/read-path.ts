import { realpathSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { nativePath, readSite, SiteError, sizeHintsFor, sizeHintsOf, sourceOf, walk } from '@cluster/importer/disk'
import { type AddSource, addOptionsOf } from '@cluster/interface'
import { RestError } from './rest-error.ts'
import type { Content, PathReader } from './upload.ts'

/** Reads as `ipfs-cluster-ctl add -r` does, except that it follows a path which is a symbolic link. */
async function toStore(path: string, name: string, hidden: boolean): Promise<Content> {
  const root = realpathSync.native(path)
  const skipped: string[] = []
  function* sources(): Generator<AddSource> {
    for (const entry of walk(root, { hidden, onHidden: (each) => skipped.push(each) }))
      yield sourceOf({ ...entry, name: name + entry.name.slice(basename(root).length) }, {})
  }
  return { name, input: sources(), sizes: await sizeHintsOf([root], { hidden }, addOptionsOf()), skipped }
}

/** Reads as `ipfs-cluster-ctl publish` does. */
function toPublish(path: string, name: string, hidden: boolean): Content {
  try {
    const { root, entries, skipped, sources } = readSite(path, { hidden })
    const files = entries.flatMap(({ file }) => (file ? [{ path: nativePath(file.source), size: file.size }] : []))
    return {
      name,
      input: sources(name),
      sizes: sizeHintsFor(files, addOptionsOf()),
      skipped: [...skipped.hidden, ...skipped.private].sort().map((each) => join(root, each)),
    }
  } catch (err) {
    throw err instanceof SiteError ? new RestError(400, err.message, err.code) : err
  }
}

export const readPath: PathReader = async (given, { hidden, publish }) => {
  // With an unset variable, the working directory would otherwise be uploaded.
  if (given === '') throw new TypeError('cannot upload an empty path')
  const path = typeof given === 'string' ? given : fileURLToPath(given)
  return (publish ? toPublish : toStore)(path, basename(resolve(path)), hidden)
}
