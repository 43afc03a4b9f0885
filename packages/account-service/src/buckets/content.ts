/** Takes the content of objects and parts through the peer's adder (docs/internals/s3.md#writing). */

import { replacedBy, type StoredRequest } from '@cluster/accounts'
import {
  type AbortOptions,
  type AddedOutput,
  type AddOptions,
  type AddSource,
  addOptionsOf,
  type Body,
  type ByteRange,
  type ChangeOptions,
  type CidText,
  ClusterError,
  type DagLink,
  type Digests,
  type PeerId,
  pinOf,
} from '@cluster/interface'
import type { AccountDeps } from '../deps.ts'
import { checkedPin, withoutPeers } from '../plan.ts'
import type { UploadOptions, UploadOwner } from '../upload-owner.ts'
import { type Meter, openMeter, type RunningBytes } from '../view/upload-limit.ts'
import { prompt } from '../view/uploads.ts'
import type { Entries, Stored } from './entries.ts'

/** The pins of this many files tell which peers have the blocks of all. */
const SAMPLE = 16

/** For blocks that the account is charged for already. */
const UNLIMITED: Meter['limit'] = { bytesMax: Number.MAX_SAFE_INTEGER, assertFits() {}, onBlock() {} }

type Received = Digests & { readonly size: number; readonly modifiedAt: number }

interface BodyWrite<T> {
  readonly body: Body
  /** Returns the entry whose slot the content will take. */
  occupant(): StoredRequest | undefined
  readonly preferred?: readonly PeerId[] | undefined
  commit(stored: Stored, received: Received): Promise<T>
}

export async function* readContent(
  { content }: AccountDeps,
  cid: CidText,
  range: ByteRange | undefined,
  options: AbortOptions,
): AsyncIterable<Uint8Array> {
  yield* (await content.fileAt(`/ipfs/${cid}`, options)).read(range)
}

/** Stores a client's bytes, and resolves with the result of `commit` once they have their copies. */
export async function storeBody<T>(
  entries: Entries,
  running: RunningBytes,
  { body, occupant, preferred, commit }: BodyWrite<T>,
  options: ChangeOptions,
): Promise<T> {
  const { deps, account } = entries
  const { store } = deps
  const { quota } = store.account(account)
  // The meter refuses on its own, so it must know of the space that was freed through other peers.
  if ((quota.bytes ?? quota.pins) !== undefined) await entries.catchUp(options)
  const former = occupant()
  const displaced = former === undefined ? [] : [former, ...replacedBy(store.tables, former)]
  using meter = await openMeter(store, running, account, { displaced, bases: [] }, options)
  meter.limit.assertFits(body.size ?? 0)

  let size = 0
  async function* content(): AsyncGenerator<Uint8Array> {
    for await (const chunk of prompt(body.chunks, deps.clock)) {
      size += chunk.length
      yield chunk
    }
  }
  async function* sources(): AsyncGenerator<AddSource> {
    yield { type: 'file', path: '', content: content() }
  }
  return await add(
    entries,
    {
      owner: { ...meter.limit, preferred },
      sizeHint: body.size,
      run: (...args) => deps.content.add(sources(), ...args),
      commit(stored) {
        const { etag, checksum } = body.digests()
        meter.handOver(stored.size)
        return commit(stored, { size, etag, checksum, modifiedAt: entries.now() })
      },
    },
    options,
  )
}

/** Like `storeBody`, for the concatenation of files that the account has in the cluster. It prefers their peers. */
export async function storeJoined<T>(
  entries: Entries,
  files: readonly DagLink[],
  commit: (stored: Stored) => Promise<T>,
  options: ChangeOptions,
): Promise<T> {
  const { state, placement, content } = entries.deps
  const step = Math.ceil(files.length / SAMPLE)
  const pins = await Promise.all(files.filter((_, i) => i % step === 0).map(({ cid }) => state.get(cid)))
  const holders = pins.flatMap((pin) => (pin === undefined ? [] : placement.versions.holdersOf([pin])))
  const preferred = [...Map.groupBy(holders, (peer) => peer)]
    .sort(([, a], [, b]) => b.length - a.length)
    .map(([peer]) => peer)
  const sizeHint = files.reduce((sum, { size }) => sum + size, 0)
  const run: Add<T>['run'] = (...args) => content.addJoined(files, ...args)
  return add(entries, { owner: { ...UNLIMITED, preferred }, sizeHint, run, commit }, options)
}

/** Chooses the peers for content that is yet to come. There are none to choose if every peer stores it. */
export async function choosePeers({ deps, account }: Entries, options: ChangeOptions): Promise<readonly PeerId[]> {
  const pin = checkedPin(deps, account, pinOf(''))
  if (pin.replicationFactorMax < 0) return []
  const peers = await deps.placement.allocate(pin, [], options).catch(withoutPeers)
  deps.placement.reserve(peers)
  return peers
}

interface Add<T> {
  readonly owner: Omit<UploadOwner, 'name' | 'pin'>
  readonly sizeHint: number | undefined
  run(addOptions: AddOptions, options: UploadOptions): AsyncIterable<AddedOutput>
  commit(stored: Stored): Promise<T>
}

async function add<T>({ deps, account }: Entries, given: Add<T>, options: ChangeOptions): Promise<T> {
  const { replicationFactorMin, replicationFactorMax } = checkedPin(deps, account, pinOf(''))
  await deps.store.assertMayStoreEntries(account, options)
  const { sizeHint } = given
  const addOptions = addOptionsOf({ cidVersion: 1, replicationFactorMin, replicationFactorMax, sizeHint })
  const committed = Promise.withResolvers<T>()
  const owner: UploadOwner = {
    ...given.owner,
    name: account,
    // A client that retries a failed write skips it if the object is there.
    needsCopiesFirst: true,
    pin: async (pin, { size = 0 }) => committed.resolve(await given.commit({ pin, size })),
  }
  const outputs = await Array.fromAsync(given.run(addOptions, { ...options, owner })).catch(withoutPeers)
  // An S3 client has no way to show a warning.
  const why = outputs.at(-1)?.singleCopy
  if (why !== undefined) throw new ClusterError('IPFS_FAILED', { why })
  return committed.promise
}
