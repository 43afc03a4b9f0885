/** The one upload that an upload token allows. Its holder is any visitor of a web page, and is not trusted. */

import {
  type AccessToken,
  type AddOptions,
  type AddSource,
  type ClusterApi,
  ClusterError,
  PinKey,
  pinMarks,
} from '@cluster/interface'
import type { AccountDeps } from '../deps.ts'
import { freshId, type Put } from '../plan.ts'
import { scopesOfUpload } from '../token-rights.ts'
import type { UploadOwner } from '../upload-owner.ts'
import { AccountRequests } from './requests.ts'
import type { RunningBytes } from './upload-limit.ts'
import { promptSources, upload } from './uploads.ts'

const ENTRIES_MAX = 1_000
/** What the nodes of the DAG may add to the files. With tiny chunks or long names, they would be many times larger. */
const OVERHEAD = { ratio: 0.01, bytes: 256 * 1024 }

const tooLarge = (limit: number, unit: string): ClusterError => new ClusterError('UPLOAD_TOO_LARGE', { limit, unit })

/** Creates a request of its own, so that uploading the content of an existing pin neither changes nor reveals that pin. */
class SeparateRequests extends AccountRequests {
  override inMode(): undefined {
    return undefined
  }

  override async planPlain(...args: Parameters<AccountRequests['planPlain']>): Promise<Put> {
    const { request, allocations } = await super.planPlain(...args)
    return { type: 'put', how: 'create', request: { ...request, id: freshId(this.deps) }, allocations }
  }
}

function checkOptions({ replicationFactorMin, replicationFactorMax, origins, metadata, keep }: AddOptions): void {
  if (keep !== undefined)
    throw new ClusterError('BAD_REQUEST', { why: 'an upload token cannot make a version: omit keep' })
  if (
    replicationFactorMin ||
    replicationFactorMax ||
    origins.length > 0 ||
    pinMarks({ metadata }).uploadFor !== undefined
  )
    throw new ClusterError('BAD_REQUEST', {
      why: `an upload token cannot set the replication, origins or the metadata key ${PinKey.uploadFor}: omit them`,
    })
}

async function* limitedSources(sources: AsyncIterable<AddSource>, maxBytes: number): AsyncGenerator<AddSource> {
  let bytes = 0
  let entries = 0
  async function* counted(content: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of content) {
      bytes += chunk.length
      if (bytes > maxBytes) throw tooLarge(maxBytes, 'bytes')
      yield chunk
    }
  }
  for await (const source of sources) {
    if (++entries > ENTRIES_MAX) throw tooLarge(ENTRIES_MAX, 'files and directories')
    yield source.type === 'file' ? { ...source, content: counted(source.content) } : source
  }
}

function limitedOwner(owner: UploadOwner, maxBytes: number): UploadOwner {
  const limit = Math.ceil(maxBytes * (1 + OVERHEAD.ratio)) + OVERHEAD.bytes
  let bytes = 0
  return {
    ...owner,
    bytesMax: Math.min(owner.bytesMax, limit),
    onBlock(block, cid) {
      bytes += block.length
      if (bytes > limit) throw tooLarge(limit, 'bytes of blocks')
      owner.onBlock(block, cid)
    },
  }
}

export const addWithToken = (
  deps: AccountDeps,
  running: RunningBytes,
  { id, account, maxBytes = 0, mayPublish }: AccessToken,
): ClusterApi['add'] =>
  async function* (sources, addOptions, options = {}) {
    const { store, clock } = deps
    checkOptions(addOptions)
    if (!mayPublish && pinMarks(addOptions).published !== undefined)
      throw new ClusterError('ACCESS_DENIED', {
        why: 'this upload token cannot publish: upload without publishing, or create a token with the option publish',
      })
    // A replayed token must not cost a log entry each time.
    if (store.tables.token(id)?.usedBy !== undefined) throw new ClusterError('TOKEN_INVALID', { why: 'used' })
    const requests = new SeparateRequests(deps, account, scopesOfUpload(mayPublish))
    // The token is used up before a block is stored, so that neither repeated nor concurrent attempts exceed its limit.
    await store.commit({ type: 'redeem', id, upload: freshId(deps), at: Math.round(clock.now()) }, options)
    const limited = limitedSources(promptSources(sources, clock), maxBytes)
    // Everything is reported at the end, so that a page learns of a failure from the status of the response.
    const outputs = upload(
      requests,
      running,
      { addOptions: { ...addOptions, progress: false }, options },
      (own, owner) => deps.content.add(limited, own, { ...options, owner: limitedOwner(owner, maxBytes) }),
    )
    yield* await Array.fromAsync(outputs)
  }
