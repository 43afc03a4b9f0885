import type { UploadOptions } from '@cluster/account-service'
import { joinFiles } from '@cluster/importer'
import type { AddedOutput, AddOptions, DagLink } from '@cluster/interface'
import { run } from './add.ts'
import { blockReader } from './dag-check.ts'
import type { AddDeps } from './deps.ts'
import { refuse } from './job.ts'
import { Upload } from './upload.ts'

/**
 * Adds the concatenation of stored files. Only the new nodes above their leaves are sent. Each destination then puts the
 * whole DAG under its lease, and fetches what it lacks, so it counts as a copy as in any other upload.
 */
export async function* addJoined(
  deps: AddDeps,
  [first, ...others]: readonly DagLink[],
  addOptions: AddOptions,
  options: UploadOptions = {},
): AsyncIterable<AddedOutput> {
  if (first === undefined) return refuse('nothing to add: there are no files to join')
  yield* run({ deps, options, addOptions }, Upload.open, async (upload, job) => {
    const root = await joinFiles([first, ...others], { get: blockReader(job), put: upload.put.bind(upload) })
    await upload.flush([root.cid])
    await upload.complete([root.cid])
    await upload.emit({ name: '', cid: root.cid, bytes: undefined, size: BigInt(root.size) })
    return [root]
  })
}
