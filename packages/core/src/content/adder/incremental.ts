import type { UploadOptions } from '@cluster/account-service'
import { verifyBlock } from '@cluster/importer'
import type { AddedOutput, AddOptions, CidText, UploadPart } from '@cluster/interface'
import { sizeFromRoot } from '@cluster/peer-kit'
import { parseCid } from '@cluster/runtime/forms'
import { refuseUnsupported, run } from './add.ts'
import { blockReader, DagCheck } from './dag-check.ts'
import type { AddDeps } from './deps.ts'
import { DepthCheck } from './depth-check.ts'
import { type Job, type Root, refuse } from './job.ts'
import { withKeepAlive } from './keep-alive.ts'
import { Upload } from './upload.ts'

const KEY_MAX = 64

/** Adds a DAG that the client has built, and of which it sends only the blocks that the cluster lacks. */
export async function* addBlocks(
  deps: AddDeps,
  parts: AsyncIterable<UploadPart>,
  addOptions: AddOptions,
  options: UploadOptions = {},
): AsyncIterable<AddedOutput> {
  refuseUnsupported(addOptions)
  if (addOptions.shard || addOptions.noPin) refuse('an incremental upload cannot use shard or no-pin: use POST /add')
  if (addOptions.verify) refuse('an incremental upload cannot use verify, which needs all blocks: use POST /add')
  const iterator = parts[Symbol.asyncIterator]()
  try {
    const { done, value: start } = await iterator.next()
    if (done || start.type !== 'start' || start.key.length > KEY_MAX)
      return refuse(`an incremental upload must start with a key of at most ${KEY_MAX} characters`)
    const rest = { [Symbol.asyncIterator]: () => ({ next: () => iterator.next() }) }
    // One account's upload must not end the leases of another's.
    const key = `${options.owner?.name ?? ''}/${start.key}`
    const incremental = { key, sample: start.sample ?? [] }
    yield* run({ deps, options, addOptions, incremental }, Upload.open, (upload, job) => replay(rest, upload, job))
  } finally {
    // Not awaited: a source that has stalled would never finish. Its error would only repeat this one.
    iterator.return?.().catch(() => undefined)
  }
}

/** Does with the parts what the client's importer would have done on this peer, and checks what it has left out. */
async function replay(parts: AsyncIterable<UploadPart>, upload: Upload, job: Job): Promise<readonly Root[]> {
  const { owner } = job
  using dag = new DagCheck()
  // The client's importer has limited the depth of files.
  using depth = job.addOptions.format === 'car' ? new DepthCheck() : undefined
  /** Probably the root, so it is released only once another block follows. */
  let last: Extract<UploadPart, { type: 'block' }> | undefined
  let roots: readonly CidText[] | undefined
  let bytes = 0
  for await (const part of parts) {
    if (roots !== undefined || part.type === 'start') refuse(`the upload has a misplaced part of type ${part.type}`)
    else if (part.type === 'end') roots = part.roots
    else if (part.type === 'output') await upload.emit(part.output)
    else if (part.type === 'skipped') {
      bytes += part.bytes
      owner?.assertFits(bytes)
      upload.skip()
    } else {
      last?.release?.()
      const cid = parseCid(part.cid)
      verifyBlock(cid, part.data)
      await dag.add(cid, part.data)
      await depth?.add(cid, part.data)
      await upload.put(cid, part.data)
      bytes += part.data.length
      last = part
    }
  }
  if (roots === undefined) return refuse('the upload is cut short: it has no end')
  if (roots.length === 0) refuse('nothing to add: the upload is empty')
  const all = roots
  const finish = async () => {
    const isWhole = all.every((cid) => dag.isSelfContained(parseCid(cid)))
    for (const cid of isWhole ? [] : all) await owner?.assertMayLeaveOut?.(cid)
    await upload.flush(all, { isWhole })
    const read = blockReader(job)
    const sized: { cid: CidText; size?: number }[] = []
    for (const cid of all) {
      const size = sizeFromRoot(cid, -1, cid === last?.cid ? last.data : await read(parseCid(cid)))
      sized.push(size === undefined ? { cid } : { cid, size })
    }
    owner?.assertFits(sized.reduce((sum, { size = 0 }) => sum + size, 0))
    if (!isWhole || depth?.hasManyDirectories) for (const cid of all) await depth?.assertShallow(job, parseCid(cid))
    if (!isWhole) await upload.complete(all)
    await upload.replaceFailed(all)
    return sized.map((root) => ({ ...root, isDeclared: true }))
  }
  return await withKeepAlive(finish(), job)
}
