import { outdatedByUpload, possibleBases } from '@cluster/accounts'
import { linksOf } from '@cluster/connector-kit'
import {
  type AddedOutput,
  type AddOptions,
  type AddSource,
  type ChangeOptions,
  type Clock,
  ClusterError,
  errorText,
} from '@cluster/interface'
import { sizeFromRoot } from '@cluster/peer-kit'
import { Deadline, unlessAborted } from '@cluster/runtime'
import { Loans } from '@cluster/runtime/buffers'
import { isIdentity } from '@cluster/runtime/forms'
import type { CID } from 'multiformats/cid'
import { checkedPin, recordOfPin, withoutPeers } from '../plan.ts'
import type { AdminUpload, UploadOwner } from '../upload-owner.ts'
import { assertMayLeaveOut } from './foreign-uploads.ts'
import type { AccountRequests } from './requests.ts'
import { openMeter, type RunningBytes } from './upload-limit.ts'
import { type Sized, sizeOfVersion, withQuotaAdvice } from './version-size.ts'
import { beginVersion } from './version-upload.ts'

const REFUSED: readonly (readonly [keyof AddOptions, string])[] = [
  ['shard', 'shard'],
  ['noPin', 'no-pin'],
]

/** Garbage collection waits a minute for running uploads, and new uploads wait for the collection. */
const IDLE_MAX_MS = 30_000

/** Fails if the client keeps this peer waiting for the next item. Time spent storing the previous one does not count. */
export async function* prompt<T>(items: AsyncIterable<T>, clock: Clock): AsyncGenerator<T> {
  const expired = () =>
    new ClusterError('BAD_REQUEST', { why: `the upload has sent no data for ${IDLE_MAX_MS / 1_000} s` })
  const iterator = items[Symbol.asyncIterator]()
  const next = async () => {
    using deadline = new Deadline(clock, IDLE_MAX_MS, { expired })
    return await unlessAborted(iterator.next(), deadline.signal)
  }
  try {
    for (let item = await next(); !item.done; item = await next()) yield item.value
  } finally {
    // Not awaited: a source that has stalled would never finish. Its error would only repeat this one.
    iterator.return?.().catch(() => undefined)
  }
}

export async function* promptSources(sources: AsyncIterable<AddSource>, clock: Clock): AsyncGenerator<AddSource> {
  for await (const source of prompt(sources, clock))
    yield source.type === 'file' ? { ...source, content: prompt(source.content, clock) } : source
}

/** `linksOf` limits the nesting of inline blocks. */
function decode(cid: CID, block: Uint8Array): void {
  for (const link of linksOf(cid, block)) if (isIdentity(link)) decode(link, link.multihash.digest)
}

/** Refuses a client's DAG whose request would be released after the upload has reported success. */
export const decodableOnly = (owner: UploadOwner, what: string): UploadOwner => ({
  ...owner,
  onBlock(block, cid) {
    owner.onBlock(block, cid)
    try {
      decode(cid, block)
    } catch (cause) {
      throw new ClusterError('BAD_REQUEST', { why: `${what} is invalid: ${errorText(cause)}` }, { cause })
    }
  },
})

/** Runs an upload for an account. It stops as soon as its blocks exceed the quota. */
export async function* upload(
  requests: AccountRequests,
  running: RunningBytes,
  { addOptions: given, options }: { readonly addOptions: AddOptions; readonly options: ChangeOptions },
  run: (addOptions: AddOptions, owner: UploadOwner) => AsyncIterable<AddedOutput>,
): AsyncGenerator<AddedOutput> {
  const { deps, name } = requests
  const { store } = deps
  await requests.begin(['add'], options)
  for (const [option, text] of REFUSED)
    if (given[option]) throw new ClusterError('BAD_REQUEST', { why: `an account cannot add with the option ${text}` })
  const version = await beginVersion(requests, given, options)
  const addOptions = version?.addOptions ?? given
  const wanted = recordOfPin(deps, name, '', checkedPin(deps, name, { ...addOptions, cid: '' }))
  const { replicationFactorMin, replicationFactorMax } = wanted
  /** The latest block, which is the root once the upload is complete. */
  let last: Uint8Array = new Uint8Array()
  using loan = new Loans()
  const displaced = version?.displaced ?? outdatedByUpload(store.tables, wanted)
  const bases = version ? possibleBases(store.tables, name, given.name) : []
  using meter = await openMeter(store, running, name, { displaced, bases }, options)
  const owner: UploadOwner = {
    ...meter.limit,
    name,
    preferred: version?.preferred,
    onBlock(block, cid) {
      loan[Symbol.dispose]()
      loan.add(block)
      last = block
      meter.limit.onBlock(block, cid)
    },
    assertMayLeaveOut: (root) => assertMayLeaveOut(requests, root, options),
    existing: (cid) => requests.metBy(cid, version && given.name),
    async pin(pin, { size, isDeclared }) {
      // A DAG that the client has built can link to blocks that it has not sent, so its size is only a lower bound.
      const known: Sized =
        size === undefined || isDeclared
          ? { size: Math.max(meter.bytes, size ?? sizeFromRoot(pin.cid, -1, last) ?? 0) }
          : { size, isSizeFinal: true }
      const sized = version ? await sizeOfVersion(requests, { ...pin, name: given.name }, known, options) : known
      meter.handOver(sized.size ?? 0)
      const pinned = await (version?.commit(pin, size, sized) ??
        requests.mergePlain(pin, { ...options, allocations: pin.allocations, isUpload: true }, sized))
      return { ...pinned, merged: pinned.merged && requests.shown(pinned.merged, pin) }
    },
  }
  const sendsAll = deps.mustSendAll.has(name)
  try {
    // An account sees the cluster as one peer, so `local` means nothing to it, and must not let it choose a peer.
    for await (const output of run({ ...addOptions, local: false, replicationFactorMin, replicationFactorMax }, owner))
      yield { ...output, allocations: output.allocations && [] }
    if (sendsAll) deps.mustSendAll.delete(name)
  } catch (err) {
    withoutPeers(withQuotaAdvice(requests, given, err))
  }
}

/** Runs an administrator's upload, which has no quota, and is a request only if it is a version. */
export const adminUpload = (requests: AccountRequests): AdminUpload =>
  async function* (addOptions, options, run) {
    const version = await beginVersion(requests, addOptions, options)
    if (version === undefined) return yield* run(addOptions, options)
    const owner: UploadOwner = {
      name: '',
      preferred: version.preferred,
      bytesMax: Number.MAX_SAFE_INTEGER,
      assertFits() {},
      onBlock() {},
      existing: (cid) => requests.metBy(cid, addOptions.name),
      pin: (root, { size }) => version.commit(root, size),
    }
    yield* run(version.addOptions, { ...options, owner })
  }
