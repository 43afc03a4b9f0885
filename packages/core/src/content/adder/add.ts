import type { UploadOptions } from '@cluster/account-service'
import { createImporter, importCar, type PutBlock } from '@cluster/importer'
import type { AddedOutput, AddOptions, AddSource } from '@cluster/interface'
import { allocateBuffer, releaseBuffer } from '@cluster/runtime/buffers'
import { parseCid } from '@cluster/runtime/forms'
import { DagCheck } from './dag-check.ts'
import type { AddDeps } from './deps.ts'
import { DepthCheck } from './depth-check.ts'
import { type Job, type Root, refuse, type Sink } from './job.ts'
import { Outputs } from './outputs.ts'
import { Sharder } from './sharding.ts'
import { Upload } from './upload.ts'

/** Adds files. Their blocks are sent to the allocated peers during the upload, and the root is pinned at the end. */
export async function* add(
  deps: AddDeps,
  sources: AsyncIterable<AddSource>,
  addOptions: AddOptions,
  options: UploadOptions = {},
): AsyncIterable<AddedOutput> {
  refuseUnsupported(addOptions)
  const importFiles = createImporter(addOptions)
  yield* run({ deps, options, addOptions }, openSink, (sink, { outputs }) =>
    importFiles(announced(sources, outputs), {
      allocate: allocateBuffer,
      put: releasing(sink.put.bind(sink)),
      emit: sink.emit.bind(sink),
    }),
  )
}

/** For the blocks that an importer has built in this add's own buffers. */
const releasing =
  (put: PutBlock): PutBlock =>
  (cid, data) =>
    put(cid, data).then(() => releaseBuffer(data))

/** A client may wait for one file's result before it finishes the next, so that result must not wait for the commit. */
async function* announced(sources: AsyncIterable<AddSource>, outputs: Outputs): AsyncIterable<AddSource> {
  for await (const source of sources) {
    await outputs.moreFollows()
    yield source
  }
}

/**
 * Adds the blocks of a CAR file unchanged, and pins its root if the DAG is complete. The caller has to fill in the `name`
 * of the output.
 */
export async function* addCar(
  deps: AddDeps,
  car: AsyncIterable<Uint8Array>,
  addOptions: AddOptions,
  options: UploadOptions = {},
): AsyncIterable<AddedOutput> {
  refuseUnsupported(addOptions)
  if (addOptions.wrap) refuse('cannot wrap a CAR file upload')
  yield* run({ deps, options, addOptions }, openSink, async (sink, job) => {
    using dag = addOptions.noPin ? undefined : new DagCheck()
    using depth = addOptions.noPin ? undefined : new DepthCheck()
    const put = releasing(async (cid, data) => {
      await dag?.add(cid, data)
      await depth?.add(cid, data)
      await sink.put(cid, data)
    })
    // A peer takes the last block of a stream for its root. The stream of a shard ends with the shard's root anyway.
    const output = await importCar(car, put, { isRootLast: !addOptions.shard, allocate: allocateBuffer })
    const root = parseCid(output.cid)
    if (dag?.isSelfContained(root) === false) {
      await job.owner?.assertMayLeaveOut?.(output.cid)
      await sink.flush([output.cid])
      await depth?.assertShallow(job, root)
      await dag.assertStored(job, root)
      // Shards protect only the blocks that were in the file.
      if (sink instanceof Upload) await sink.complete([output.cid])
    } else if (depth?.hasManyDirectories) {
      await sink.flush([output.cid], { isWhole: true })
      await depth.assertShallow(job, root)
    }
    await sink.emit(output)
    return [{ cid: output.cid }]
  })
}

export function refuseUnsupported({ noCopy, verify, local }: AddOptions): void {
  if (verify && local)
    refuse('verify cannot be combined with local, which sends the other peers nothing: omit one of them')
  if (noCopy) refuse("missing file path or URL, can't create filestore reference")
}

const openSink = async (job: Job): Promise<Sink> => (job.addOptions.shard ? new Sharder(job) : Upload.open(job))

/** Runs an add, and yields its results meanwhile. `importInto` reads the client's input, and returns the roots. */
export async function* run<S extends Sink>(
  request: { readonly options: UploadOptions } & Pick<Job, 'deps' | 'addOptions'> & Partial<Pick<Job, 'incremental'>>,
  open: (job: Job) => Promise<S>,
  importInto: (sink: S, job: Job) => Promise<readonly Root[]>,
): AsyncIterable<AddedOutput> {
  const { deps, options, addOptions, incremental } = request
  const { by, owner } = options
  const control = new AbortController()
  const signal = options.signal === undefined ? control.signal : AbortSignal.any([control.signal, options.signal])
  const outputs = new Outputs(addOptions, owner?.isAtLimit)
  signal.addEventListener('abort', () => outputs.fail(signal.reason), { once: true })
  const job: Job = { deps, addOptions, by, owner, incremental, outputs, signal }
  const store = async () => {
    const sink = await open(job)
    try {
      await sink.commit(await importInto(sink, job))
    } catch (err) {
      await sink.abandon(err)
      throw err
    }
    await outputs.finish()
  }
  const done = store().catch((err: unknown) => outputs.fail(err))
  try {
    yield* outputs
  } finally {
    control.abort()
    await done
  }
}
