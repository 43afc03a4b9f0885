/**
 * An account gets another owner's unpublished upload only by sending its bytes (docs/reference/accounts.md#isolation).
 * IPFS would satisfy any request from the stored blocks, so whatever names a root asks here first.
 */

import { entryOwners, isPrivate, namesWithHistory, queryRequests, scanHistory, targetOf } from '@cluster/accounts'
import { plainPath } from '@cluster/connector-kit'
import { type AbortOptions, ADMIN_ACCOUNT, type CidText, ClusterError, type Pin } from '@cluster/interface'
import { hasOwnMark, isMarked, isOnlyRequested, RAW, rootOwnersOf } from '@cluster/peer-kit'
import { formerPin } from '@cluster/replica'
import { parseCid } from '@cluster/runtime/forms'
import { CID } from 'multiformats/cid'
import type { AccountDeps } from '../deps.ts'

/** The largest page of requests. */
const REQUESTS_MAX = 1_000

interface Asker {
  readonly deps: AccountDeps
  readonly name: string
  has(scope: 'admin'): boolean
}

/** The accounts that request a CID, itself or through a wrapper. */
function requestersOf({ store: { tables } }: AccountDeps, cid: CidText): readonly string[] {
  const wrapper = targetOf({ cid, mode: 'recursive', isWrapped: true }).cid
  return [...new Set([...tables.needs(cid), ...tables.needs(wrapper)].map(([account]) => account))].sort()
}

/** Without search marks, as on Kubo, an upload looks like a pin by CID, unless it is an object or `save` has made it. */
async function mayBeUpload(deps: AccountDeps, pin: Pin, owners: readonly string[]): Promise<boolean> {
  if (await isMarked(deps, pin)) return false
  if (deps.ipfs.needsSearchMarks() || entryOwners(deps.store.tables, pin.cid).length > 0) return true
  const { requests } = await queryRequests(deps.store.rows, owners, { cids: [pin.cid], limit: REQUESTS_MAX })
  return requests.some(isPrivate)
}

async function isPublishedBy(deps: AccountDeps, owner: string, cid: CidText, options: AbortOptions): Promise<boolean> {
  const sites = deps.sites.of(owner)
  if ((await sites.shares?.({ ...options, cid }))?.length) return true
  return (await sites.list(options)).some((site) => site.cid === cid)
}

async function isOpenTo({ deps, name }: Asker, pin: Pin, options: AbortOptions): Promise<boolean> {
  const owners = requestersOf(deps, pin.cid)
  const isOwn = owners.includes(name) || (name === ADMIN_ACCOUNT && !isOnlyRequested(pin))
  if (isOwn || !(await mayBeUpload(deps, pin, owners))) return true
  for (const owner of new Set([ADMIN_ACCOUNT, ...owners]))
    if (await isPublishedBy(deps, owner, pin.cid, options)) return true
  return false
}

/**
 * Whether the asker may pin a removed root whose content is still spared, such as last week's version of a backup.
 * Undefined if the history has no such removal.
 */
async function isRemovedOpenTo({ deps, name }: Asker, cid: CidText, options: AbortOptions) {
  const index = deps.history.grace.removalIndex(cid)
  if (index === undefined || !deps.ipfs.needsSearchMarks()) return undefined
  const requestOf = (owner: string) => {
    const { request } = deps.store.tables.former(owner, index) ?? {}
    return request?.cid === cid ? request : undefined
  }
  if (requestOf(name) !== undefined) return true
  for await (const owner of namesWithHistory(deps.store.rows, options)) {
    const request = requestOf(owner)
    if (request !== undefined) return hasOwnMark(request)
  }
  for await (const [entry] of deps.history.entries({ ...options, after: index - 1, through: index }))
    if (entry !== undefined) return name === ADMIN_ACCOUNT || hasOwnMark(formerPin(entry))
  // An overwritten object has entered the history earlier, and a part never does. Only a failure has no operation.
  const operations = deps.history.grace.removalOperations(cid)
  for (const operation of operations)
    for await (const chunk of scanHistory(deps.store.rows, { account: name, operation }, options))
      if (chunk.some(({ former }) => former.request?.cid === cid)) return true
  return operations.length > 0 ? false : undefined
}

/** Whether the block of `cid` is the root of another owner's unpublished upload. Administrators may use any content. */
async function isForeignUpload(asker: Asker, cid: CidText, options: AbortOptions): Promise<boolean> {
  if (asker.has('admin')) return false
  const asked = parseCid(cid)
  const spellings = [...rootOwnersOf(asked), ...rootOwnersOf(CID.createV1(RAW, asked.multihash))]
  const closed = new Set<number>()
  const open = new Set<number>()
  for (const [text, codec] of new Map(spellings.map(({ pin, codec }) => [pin, codec]))) {
    const pin = await asker.deps.state.get(text)
    const isOpen = await (pin === undefined ? isRemovedOpenTo(asker, text, options) : isOpenTo(asker, pin, options))
    if (isOpen !== undefined) (isOpen ? open : closed).add(codec)
  }
  // A block's links depend on its codec, so owning a root's bytes as a raw block gives no access to its files.
  return closed.size > 0 && !open.has(asked.code)
}

/** Throws ACCESS_DENIED. */
export async function assertMayName(asker: Asker, cid: CidText, options: AbortOptions): Promise<void> {
  if (!(await isForeignUpload(asker, cid, options))) return
  throw new ClusterError('ACCESS_DENIED', {
    why: `${cid} belongs to another owner, who has not published it. Fix: upload the content, or ask its owner to publish it, or an administrator to pin it for you`,
  })
}

/** Call this before a path is resolved, which would tell the names and CIDs below its root. Throws ACCESS_DENIED. */
export async function assertMayEnter(asker: Asker, path: string, options: AbortOptions): Promise<void> {
  const [, namespace, root = '', ...below] = plainPath(path).path.split('/')
  if (below.length === 0) return
  const cid = namespace === 'ipns' ? await asker.deps.pins.resolve(`/ipns/${root}`, options) : root
  await assertMayName(asker, cid, options)
}

/**
 * For an upload that has left out blocks. Its client could not know that they are another owner's, since the root comes
 * last. So the peer asks for every block the next time, and the error is the one after which ctl repeats an upload.
 */
export async function assertMayLeaveOut(asker: Asker, root: CidText, options: AbortOptions): Promise<void> {
  if (!(await isForeignUpload(asker, root, options))) return
  asker.deps.mustSendAll.add(asker.name)
  throw new ClusterError('BAD_REQUEST', {
    why: `the upload is incomplete: it lacks block ${root} or one below it, and only another owner has this content. Fix: repeat the upload with all of the content`,
    missingBlock: root,
  })
}
