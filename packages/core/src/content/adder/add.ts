import { createImporter, importCar } from '@cluster/importer'
import {
  type AddedOutput,
  type AddOptions,
  type AddSource,
  type ChangeOptions,
  ClusterError,
  isAllocatedTo,
  nanosOf,
  type Pin,
  PinType,
  type Requester,
} from '@cluster/interface'
import { cidFromBytes, parseCid } from '@cluster/interface/forms'
import { Channel } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'
import { assertWritable } from '../../common/consensus.ts'
import { logPinned } from '../../common/log-lines.ts'
import { ownPin } from '../../common/own-pins.ts'
import { streamSender } from './batch-sender.ts'
import { DagCheck } from './dag-check.ts'
import type { AddDeps } from './deps.ts'
import { HeldOutputs, isRoot } from './held-outputs.ts'
import { placementOf } from './placement.ts'
import { Sharder } from './sharding.ts'
import { NO_LIMIT, type SizeLimit, Transfer } from './transfer.ts'

/** Maximum number of results and progress updates that an add buffers until the client reads them. */
const OUTPUTS_MAX = 16
/** Without `pinUpdate`, which would copy the options of another pin. */
const RECURSIVE = { mode: 'recursive', maxDepth: -1, pinUpdate: undefined } as const

type Emit = (output: Omit<AddedOutput, 'allocations'>) => Promise<void>
type Put = (cid: CID, block: Uint8Array) => Promise<void>
/** With `isDeclared`, the size is what a client's root block says, which may be false. */
type Root = { cid: string; size?: number; isDeclared?: boolean }
/** `flush` waits until the blocks are stored, after the last `put`. */
type Storing = Pick<Transfer, 'flush' | 'complete'> & { readonly signal: AbortSignal }
/** Reads the upload and returns the roots to pin. `release` sends the results that are waiting for the commit. */
export type Import = (put: Put, emit: Emit, job: Storing & Pick<HeldOutputs, 'release'>) => Promise<readonly Root[]>

/** The account that an upload belongs to. */
export interface UploadOwner extends SizeLimit {
  readonly name: string
  /** Set if a refusal is likely. All results then wait for the commit, so that the refusal can have an HTTP status. */
  readonly isAtLimit?: boolean
  /** Called before each block is stored. Throws to stop the upload. */
  onBlock(block: Uint8Array, cid: CID): void
  /** The recursive pin that `pin` would overwrite. */
  existing?(cid: string): Pin | undefined
  /** Takes the place of the administrator's pin. The root of a CAR file has no size. */
  pin(pin: Pin, root: Omit<Root, 'cid'>): Promise<void>
}

export type UploadOptions = ChangeOptions & { readonly owner?: UploadOwner }

export const refuse = (why: string): never => {
  throw new ClusterError('BAD_REQUEST', { why })
}

/** Adds files. Blocks are streamed to all allocated peers during the upload, and the root is pinned at the end. */
export async function* add(
  deps: AddDeps,
  sources: AsyncIterable<AddSource>,
  addOptions: AddOptions,
  options: UploadOptions = {},
): AsyncIterable<AddedOutput> {
  refuseUnsupported(addOptions)
  const importFiles = createImporter(addOptions)
  // A client may wait for one file's result before it finishes the next, so only the last root awaits the commit.
  async function* releasing(release: () => Promise<void>): AsyncIterable<AddSource> {
    for await (const source of sources) {
      if (!options.owner?.isAtLimit) await release()
      yield source
    }
  }
  yield* run(deps, addOptions, options, (put, emit, { release }) => importFiles(releasing(release), { put, emit }))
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
  yield* run(deps, addOptions, options, async (put, emit, { flush, signal }) => {
    using dag = addOptions.noPin ? undefined : new DagCheck()
    const store: Put = async (cid, data) => {
      await dag?.add(cid, data)
      await put(cid, data)
    }
    // Send the root block last. A peer that receives the blocks treats the last CID of the stream as the root, and
    // waits for that CID to be pinned. A sharded add needs no reordering, since each shard's stream ends with the
    // shard's root.
    const output = await importCar(car, store, { isRootLast: !addOptions.shard })
    const root = parseCid(output.cid)
    if (dag?.isSelfContained(root) === false) {
      await flush()
      await dag.assertStored(deps, root, { signal })
    }
    await emit(output)
    return [{ cid: output.cid }]
  })
}

export function refuseUnsupported({ noCopy, keepExisting, shard }: AddOptions): void {
  if (keepExisting && shard) refuse('keep-existing cannot be combined with shard: omit one of them')
  if (noCopy) refuse("missing file path or URL, can't create filestore reference")
}

/** Runs an add, whose blocks come from `importAll`. `key` is set for an incremental upload. */
export async function* run(
  deps: AddDeps,
  addOptions: AddOptions,
  { signal, by, owner, key = '' }: UploadOptions & { readonly key?: string },
  importAll: Import,
): AsyncIterable<AddedOutput> {
  const control = new AbortController()
  const joined = signal === undefined ? control.signal : AbortSignal.any([control.signal, signal])
  const outputs = new Channel<AddedOutput>(OUTPUTS_MAX)
  joined.addEventListener('abort', () => outputs.close(joined.reason), { once: true })
  const held = new HeldOutputs((output) => outputs.push(output))
  const job: Job = {
    deps,
    addOptions,
    signal: joined,
    by,
    owner,
    key,
    importAll: (put, emit, context) => importAll(put, emit, { ...context, release: () => held.release() }),
    emit: (output) => held.push(output),
    report: async (output, allocations) => {
      // Another result shows that the one before was not the last root.
      if (output.cid !== undefined && !owner?.isAtLimit) await held.release()
      await held.push(
        { ...output, allocations: allocationsFor(output, allocations) },
        owner?.isAtLimit || isRoot(output, addOptions),
      )
    },
  }
  const done = (addOptions.shard ? storeShards(job) : storeWhole(job))
    .then(() => held.release())
    .then(
      () => outputs.close(),
      (err: unknown) => outputs.close(err ?? new Error('failed')),
    )
  try {
    yield* outputs
  } finally {
    control.abort()
    await done
  }
}

interface Job {
  deps: AddDeps
  addOptions: AddOptions
  signal: AbortSignal
  by: Requester | undefined
  owner: UploadOwner | undefined
  key: string
  importAll: (put: Put, emit: Emit, job: Storing) => ReturnType<Import>
  emit: (output: AddedOutput) => Promise<void>
  /** Like `emit`, for an output of `importAll`. */
  report: (output: Parameters<Emit>[0], allocations: readonly string[]) => Promise<void>
}

async function storeWhole({ deps, addOptions, signal, by, owner, key, importAll, emit, report }: Job): Promise<void> {
  const { destinations, allocations, pinFor } = await placementOf(deps, addOptions, { signal })
  const transfer = new Transfer(deps, destinations, { key, bytesMax: (owner ?? NO_LIMIT).bytesMax }, signal)
  try {
    const put: Put = async (cid, data) => {
      signal.throwIfAborted()
      owner?.onBlock(data, cid)
      await transfer.put({ cid: cidFromBytes(cid.bytes), data })
    }
    const roots = await importAll(put, (output) => report(output, allocations), {
      flush: () => transfer.flush(),
      complete: (cids, limit) => transfer.complete(cids, limit),
      signal,
    })
    await transfer.flush()
    const pins: Pin[] = []
    for (const { cid, ...sized } of addOptions.noPin ? [] : roots) {
      const existing = addOptions.keepExisting
        ? await (owner ? owner.existing?.(cid) : ownPin(deps.state, cid))
        : undefined
      // An expired pin is only waiting to be removed.
      if (existing !== undefined && (existing.expireAt ?? Infinity) > nanosOf(deps.clock.now())) {
        // A direct pin would leave the uploaded blocks to the garbage collector.
        if (existing.type === PinType.data && existing.maxDepth === 0)
          await deps.pins.pin({ ...existing, ...RECURSIVE }, { signal, ...(by && { by }) })
        pins.push(existing)
        await emit({
          name: '',
          cid,
          bytes: undefined,
          size: undefined,
          allocations: existing.allocations,
          existed: true,
        })
        continue
      }
      const wanted = pinFor(cid)
      const pin = await (owner?.pin(wanted, sized).then(() => wanted) ??
        deps.pins.pin(wanted, { signal, ...(by && { by }) }))
      pins.push(pin)
      // The other peers have the only copy, and protect it from garbage collection only briefly unless they see the pin.
      if (!isAllocatedTo(pin, deps.self)) deps.policy.sync.publish()
      if (sized.size !== undefined) deps.capacity.sizes.known.record(pin, sized.size)
    }
    await transfer.confirm(
      roots.map(({ cid }) => cid),
      pins,
    )
  } catch (err) {
    transfer.abandon(err)
    throw err
  }
}

async function storeShards({ deps, addOptions, signal, by, importAll, emit, report }: Job): Promise<void> {
  assertWritable(deps)
  const sharder = new Sharder({ deps, addOptions, send: streamSender(deps), emit, signal })
  try {
    const put: Put = async (cid, data) => {
      signal.throwIfAborted()
      await sharder.put(cid, data)
    }
    const roots = await importAll(put, (output) => report(output, sharder.allocations), {
      flush: () => sharder.flush(),
      complete: async () => refuse('a sharded upload must contain all of its blocks'),
      signal,
    })
    const [root, second] = roots
    if (root === undefined || second !== undefined)
      refuse('a sharded add accepts only one top-level entry: wrap multiple entries in a directory')
    else {
      const pin = await sharder.finish(root.cid)
      if (root.size !== undefined) deps.capacity.sizes.known.record(pin, root.size)
      logPinned(deps, pin, by === undefined ? {} : { by })
    }
  } catch (err) {
    await sharder.undo(err)
    throw err
  }
}

/**
 * Returns the allocations to include in one output item of an add. Returns undefined for a progress update, which has
 * no CID.
 */
const allocationsFor = ({ cid }: Pick<AddedOutput, 'cid'>, allocations: readonly string[]) =>
  cid === undefined ? undefined : allocations
