/** The one check of content that is about to become public (docs/reference/gateway.md#what-a-peer-refuses-to-publish). */

import { Tables } from '@cluster/accounts'
import {
  type AbortOptions,
  ADMIN_ACCOUNT,
  type CidText,
  type Clock,
  ClusterError,
  type ConsensusSession,
  errorText,
  type Pin,
  pinMarks,
  privacyOf,
  publishedUntil,
  type StateReader,
} from '@cluster/interface'
import type { BlockReader } from '@cluster/replica'
import { within } from '@cluster/runtime'
import { parseCid } from '@cluster/runtime/forms'
import { requestsFor } from '../accounts.ts'
import type { Findings } from './scan.ts'

const SCAN_MS = 120_000

export interface PublishDeps {
  readonly reader: Pick<BlockReader, 'open'>
  readonly state: Pick<StateReader, 'get'>
  readonly consensus: Pick<ConsensusSession, 'accountLog'>
  readonly clock: Clock
  /** The time by which links expire. */
  readonly accessClock: Pick<Clock, 'now'>
}

/** A pin or a request. */
type Content = Pick<Pin, 'cid' | 'name' | 'metadata'>

interface Options extends AbortOptions {
  /** Who publishes. Default: the administrators. */
  readonly account?: string
  /** Otherwise the metadata must allow them. */
  readonly allowsHidden?: boolean | undefined
  /** Set if it is published by its CID, and not as a site. */
  readonly isLink?: boolean
}

/** Whether `save` has stored the CID. An account's marks do not keep another account from publishing. */
async function isSaved({ consensus }: PublishDeps, text: CidText, options: Options): Promise<boolean> {
  const { rows } = consensus.accountLog ?? {}
  if (rows === undefined) return false
  const { account = ADMIN_ACCOUNT } = options
  // `save` makes CIDs of version 1 by default, and a gateway serves both versions.
  const cids = [...new Set([text, parseCid(text).toV1().toString()])]
  const tables = new Tables(rows)
  const others = account === ADMIN_ACCOUNT ? cids.flatMap((cid) => tables.needs(cid).map(([name]) => name)) : []
  const accounts = [...new Set([ADMIN_ACCOUNT, account, ...others])]
  const requests = await requestsFor(rows, accounts, cids, options)
  return requests.some((request) => pinMarks(request).savedFrom !== undefined)
}

const secretName = (name: string): string => `is named ${JSON.stringify(name)}, and may hold secrets`
const refused = (cid: CidText, refusal: string) =>
  new ClusterError('PUBLISH_REFUSED', { why: `nothing was published: ${cid} ${refusal}` })

/** Checks the file name of an upload's root, which neither its DAG nor its pin has. Throws PUBLISH_REFUSED. */
export function checkUploadedName(cid: CidText, name: string, upload: Pick<Pin, 'metadata'>): void {
  if (pinMarks(upload).published !== undefined && privacyOf(name) === 'secret') throw refused(cid, secretName(name))
}

async function findingsOf(deps: PublishDeps, content: Content, options: Options): Promise<Findings> {
  const { cid, name } = content
  const secret = [name, pinMarks(content).fileName ?? ''].find((each) => privacyOf(each) === 'secret')
  if (secret !== undefined) return { refusal: secretName(secret) }
  if (pinMarks(content).savedFrom !== undefined || (await isSaved(deps, cid, options)))
    return { refusal: 'is a backup that "save" has made. Fix: publish only a file or a folder of it, or upload a copy' }
  // Only peers that publish load the UnixFS library for it.
  const { scan } = await import('./scan.ts')
  const read = deps.reader.open('network', await deps.state.get(cid))
  try {
    return await within(deps.clock, SCAN_MS, options, (to) =>
      scan((block) => read(block, to), cid, options.isLink ?? false),
    )
  } catch (err) {
    options.signal?.throwIfAborted()
    return {
      refusal: `cannot be checked for private files: ${errorText(err)}. Fix: pin it without publishing, and try again once it is pinned`,
    }
  }
}

/** Throws PUBLISH_REFUSED, HIDDEN_ENTRIES. */
export async function assertPublishable(deps: PublishDeps, content: Content, options: Options): Promise<void> {
  const { cid } = content
  const { refusal, hidden } = await findingsOf(deps, content, options)
  if (refusal !== undefined) throw refused(cid, refusal)
  if (hidden !== undefined && !options.allowsHidden && !pinMarks(content).allowsHidden)
    throw new ClusterError('HIDDEN_ENTRIES', { cid, entries: hidden })
}

/** Checks a pin or a request that is about to replace `before`, if that starts a link. */
export async function checkNewLink(deps: PublishDeps, pin: Content, before: Content | undefined, options: Options) {
  const [until, untilBefore] = [publishedUntil(pin) ?? 0, (before && publishedUntil(before)) ?? 0]
  if (until === untilBefore || until <= deps.clock.now()) return
  const now = deps.accessClock.now()
  if (until <= now)
    throw refused(
      pin.cid,
      `would get a link that has expired already: the peer's clock was set back from ${new Date(now).toISOString()}. Fix: choose a later expiry, or see docs/reference/security.md#wrong-clocks`,
    )
  if (untilBefore <= now) await assertPublishable(deps, pin, { ...options, isLink: true })
}
