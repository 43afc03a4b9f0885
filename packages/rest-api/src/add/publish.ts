/** The parameter `publish` of an upload (docs/reference/apis.md#publishing-an-upload). */

import {
  type AbortOptions,
  type AddedOutput,
  type AddOptions,
  badRequest,
  type CidText,
  type Clock,
  ClusterError,
  type GatewayInfo,
  isClusterError,
  PinKey,
} from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { cidUrl, shareUrl } from '../client/gateway-urls.ts'
import type { RestRequest } from '../http/rest-request.ts'
import type { ServedCluster } from '../http/served-cluster.ts'

/** Below the minute after which reverse proxies give up a silent response. */
const SERVED_WITHIN_MS = 45_000
const POLL_MS = 50
/** Any CID shows whether the gateway has URLs for CIDs. */
const EMPTY_CID = 'bafkqaaa'

export interface PublishDeps {
  readonly cluster: Pick<ServedCluster, 'gatewaySource'>
  readonly gateway: (options: AbortOptions) => Promise<GatewayInfo>
  readonly clock: Clock
}

/** Reads the body of an upload, and adds its content. */
export type Adder = (request: RestRequest, options: AddOptions) => AsyncIterable<AddedOutput>

/** Refuses the upload before any of it is stored. */
function requireUrls(gateway: GatewayInfo, { noPin }: AddOptions): void {
  if (noPin) throw badRequest('only pinned content can be published: omit publish or no-pin')
  if (gateway.url === undefined)
    throw badRequest(
      'nothing was added, because this peer has no gateway to publish on. Fix: add the section api.gateway to its service.json, or use another peer',
    )
  if (cidUrl(gateway, EMPTY_CID) === undefined)
    throw badRequest(
      `nothing was added, because the gateway's URL ${gateway.url} serves only its own site. Fix: set api.gateway.serve to "published"`,
    )
}

async function isServed({ cluster }: PublishDeps, cid: CidText, signal: AbortSignal): Promise<boolean> {
  // A reader holds its share of the gateway's memory until its signal aborts.
  const done = new AbortController()
  try {
    await cluster.gatewaySource?.openPublished?.(cid, { signal: AbortSignal.any([signal, done.signal]) })
    return true
  } catch (err) {
    if (isClusterError(err, 'CONTENT_NOT_FOUND')) return false
    throw err
  } finally {
    done.abort()
  }
}

/** An account's incremental upload is served only once the leader has seen its replicas, and a crdt peer may batch its pins. */
async function whenServed(deps: PublishDeps, cid: CidText, signal: AbortSignal): Promise<void> {
  const end = deps.clock.monotonic() + SERVED_WITHIN_MS
  while (!(await isServed(deps, cid, signal))) {
    if (deps.clock.monotonic() >= end)
      throw new ClusterError('IPFS_FAILED', {
        why: `${cid} is pinned, but the gateway does not serve it after ${SERVED_WITHIN_MS / 1_000} s. Fix: check the status of the pin, and repeat the upload`,
      })
    await pause(deps.clock, POLL_MS, signal)
  }
}

/** Publishes what `add` pins. The last result gets its URL, once that works. */
export const publishing = (deps: PublishDeps, add: Adder): Adder =>
  async function* (request, options) {
    const { signal } = request
    const gateway = await deps.gateway({ signal })
    requireUrls(gateway, options)
    const marks = { [PinKey.published]: 'true', ...(options.hidden && { [PinKey.publishHidden]: 'true' }) }
    let last: AddedOutput | undefined
    let hasEntries = false
    for await (const output of add(request, { ...options, metadata: { ...options.metadata, ...marks } })) {
      if (output.cid === undefined) {
        yield output
        continue
      }
      if (last !== undefined) yield last
      // The entries of a directory precede it.
      hasEntries = last?.name.startsWith(`${output.name}/`) ?? false
      last = output
    }
    if (last?.cid === undefined) return
    // An account's single copy may never be served.
    if (last.singleCopy !== undefined) return yield last
    const { cid, name } = last
    await whenServed(deps, cid, signal)
    const url = shareUrl(gateway, { cid, name }, options.format !== 'car' && !hasEntries && name !== cid)
    yield { ...last, ...(url !== undefined && { url }) }
  }
