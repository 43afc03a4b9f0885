import { statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import type { Entry } from '@cluster/importer/disk'

/** Follows a walk, and tells which disk each entry lies on. */
export class MountPoints {
  /** The mount points above the latest entry, innermost last. The first is the disk that holds the walk's root. */
  readonly #above: { readonly name: string; readonly dev: bigint; readonly path?: string }[]

  constructor(root: string) {
    this.#above = [{ name: '', dev: statSync(dirname(resolve(root)), { bigint: true }).dev }]
  }

  /** The absolute path of the innermost mount point of the walk. Call this for each entry, parents first. */
  of({ name, path, stats }: Entry): string | undefined {
    const above = this.#above
    while (!name.startsWith(above.at(-1)?.name ?? '')) above.pop()
    // The files of an overlay have the devices of its layers, so only directories count.
    if (stats.isDirectory() && stats.dev !== above.at(-1)?.dev)
      above.push({ name: `${name}/`, dev: stats.dev, path: resolve(path) })
    return above.at(-1)?.path
  }
}
