/** An upload that becomes a version of a named pin (docs/reference/accounts.md#uploading-a-version). */

import {
  ifSameVersions,
  isHolding,
  outdatedByNext,
  type RequestRecord,
  type StoredRequest,
  versionsOf,
} from '@cluster/accounts'
import {
  type AddOptions,
  type ChangeOptions,
  type CidText,
  ClusterError,
  currentPins,
  inheritedFactors,
  isClusterError,
  isIncompleteVersion,
  type PeerId,
  type Pin,
  PinKey,
  type PinRequest,
  pinMarks,
} from '@cluster/interface'
import { membersBefore } from '../../../common/rpc/fallbacks.ts'
import type { Pinned } from '../../content/index.ts'
import { holdersOf } from '../../pins/index.ts'
import { withoutFollowing } from '../following.ts'
import { checkedPin, versionId } from '../plan.ts'
import { type Retention, retentionOfIncomplete } from '../retention.ts'
import type { AccountRequests } from './requests.ts'

/** A commit is planned again each time that the versions of the name change under it. */
const ATTEMPTS_MAX = 10

type Sized = Pick<RequestRecord, 'size' | 'isSizeFinal'>

export interface VersionUpload {
  /** With the replication factors that the version inherits. */
  readonly addOptions: AddOptions
  /** The peers of the other versions, which have most blocks of this one. */
  readonly preferred: readonly PeerId[]
  /** The versions whose room in the quota the upload may use. */
  readonly displaced: readonly StoredRequest[]
  commit(root: Pin, sized?: Sized): Promise<Pinned>
}

interface Wanted {
  readonly requests: AccountRequests
  readonly given: AddOptions
  readonly options: ChangeOptions
}

const badRequest = (why: string): ClusterError => new ClusterError('BAD_REQUEST', { why })

const cannotCompare = (who: string): ClusterError =>
  new ClusterError('ACCOUNTS_UNSUPPORTED', {
    why: `${who} runs an earlier release, which could lose one of two concurrent edits. Fix: upgrade all peers`,
  })

/** Checks all that can be checked before the content is read. Undefined for an upload that is no version. */
export async function beginVersion(
  requests: AccountRequests,
  given: AddOptions,
  options: ChangeOptions,
): Promise<VersionUpload | undefined> {
  const { deps, name: account } = requests
  const { store, placement } = deps
  const { name, ifCurrent } = given
  const isMarked = pinMarks(given).savedFrom !== undefined
  if (given.keep === undefined) {
    if (isMarked) await store.assertMaySave(account, options)
    if (given.isIncomplete || ifCurrent !== undefined) throw badRequest('incomplete and if-current need keep')
    return undefined
  }
  if (name === '') throw badRequest('keep needs a name')
  if (given.noPin || given.shard) throw badRequest('keep cannot be combined with no-pin or shard')
  await requests.begin(['add', 'pin', 'unpin'], options)
  await store.assertSupported(options)
  const [outdated] = ifCurrent === undefined ? [] : await membersBefore(deps, '1.2.0', options)
  if (outdated !== undefined) throw cannotCompare(outdated)
  const { versions, edited, retention } = await review({ requests, given, options })
  if (isMarked || versions.some((version) => pinMarks(version).savedFrom !== undefined))
    await store.assertMaySave(account, options)
  const previous = edited ?? versions[0]
  const factors = inheritedFactors(given, previous, store.account(account).quota)
  const addOptions = { ...given, ...factors }
  checkedPin(deps, account, { ...addOptions, cid: '', userAllocations: [] })
  const others = await placement.versions.pinsOf({ account, name }, previous)
  // `planVersion` inherits only from versions, and an edit may start from a plain pin.
  const wanted = { requests, given: edited === undefined ? given : addOptions, options }
  return {
    addOptions,
    preferred: placement.versions.holdersOf(others),
    // The state machine gives no credit for a version that is replaced.
    displaced: retention.replaces === undefined ? outdatedByNext(versions, retention.keep) : [],
    async commit(root, sized = {}) {
      for (let attempt = 1; ; attempt++) {
        const plan = await review(wanted, root.cid)
        try {
          return await commit(wanted, plan, root, sized)
        } catch (err) {
          if (!isClusterError(err, 'NAME_CHANGED') || attempt === ATTEMPTS_MAX) throw err
        }
      }
    },
  }
}

interface Plan {
  readonly versions: readonly StoredRequest[]
  /** The pin that `ifCurrent` names. */
  readonly edited: Pin | PinRequest | undefined
  readonly isIncomplete: boolean
  readonly retention: Retention
}

/** Judges the upload by the latest state: before it starts, and again with its `root`. */
async function review({ requests, given, options }: Wanted, root?: CidText): Promise<Plan> {
  const { deps, name: account } = requests
  const { name, ifCurrent } = given
  await deps.policy.catchUp(options)
  const versions = versionsOf(deps.store.tables, account, name)
  const sites = pinMarks(given).isFromPublish ? [] : await deps.sites.of(account).list(options)
  if (sites.some((site) => site.name === name))
    throw new ClusterError('VERSION_REFUSED', {
      why: `${JSON.stringify(name)} is a website, which would serve this content. Fix: choose another name, or use "publish"`,
    })
  const savedFrom = versions.map((version) => pinMarks(version).savedFrom).find(Boolean)
  if (savedFrom !== undefined && pinMarks(given).savedFrom === undefined && ifCurrent === undefined)
    throw new ClusterError('VERSION_REFUSED', {
      why: `${JSON.stringify(name)} is the backup of ${savedFrom}, whose versions this upload would release. Fix: choose another name, or use "save"`,
    })
  const [current, tied] = ifCurrent === undefined ? [] : currentPins(await holdersOf(deps, account, name, options))
  // The name stands for the root if a commit was repeated because its reply was lost.
  if (
    ifCurrent !== undefined &&
    (current === undefined || tied !== undefined || ![ifCurrent, root].includes(current.cid))
  )
    throw new ClusterError('NAME_CHANGED', { name, cid: ifCurrent })
  const edited = current?.request ?? current?.pin
  const id = root && versionId(account, { name, cid: root })
  const same = versions.find((version) => version.id === id)
  // If only new files are missing, the upload repeats a complete version, which must stay one.
  const repeatsComplete = same !== undefined && isHolding(same) && !isIncompleteVersion(same)
  const isIncomplete = !repeatsComplete && (given.isIncomplete || isIncompleteVersion(edited ?? given))
  const keep = requests.keepOf(name, given.keep === 'inherit' ? undefined : given.keep)
  const others = versions.filter((version) => version !== same)
  const retention = isIncomplete ? retentionOfIncomplete(others, keep) : { keep, surplus: [] }
  return { versions, edited, isIncomplete, retention }
}

async function commit({ requests, given, options }: Wanted, plan: Plan, root: Pin, sized: Sized): Promise<Pinned> {
  const { cid, allocations } = root
  const { keep, replaces, surplus } = plan.retention
  const { [PinKey.incomplete]: _, ...metadata }: Record<string, string> = given.metadata
  if (plan.isIncomplete) metadata[PinKey.incomplete] = 'true'
  // The upload has asked for its hidden entries, which is all that ctl 1.3.0 says of `publish --hidden`.
  if (given.hidden && pinMarks(given).isFromPublish) metadata[PinKey.publishHidden] = 'true'
  const version = withoutFollowing({ ...given, cid, metadata, userAllocations: [] })
  const planPut = async () => {
    const put = await requests.planVersion(version, { ...options, keep, allocations, isUpload: true })
    return { ...put, replaces, request: { ...put.request, ...sized } }
  }
  const id = versionId(requests.name, version)
  const seen = { account: requests.name, name: given.name, versions: plan.versions.map(({ createdAt }) => createdAt) }
  const isRequired = given.ifCurrent !== undefined
  const { merged } = await requests
    .merge({ id, name: given.name }, planPut, options, (command) =>
      isRequired || plan.isIncomplete ? ifSameVersions(seen, command, { isRequired }) : command,
    )
    .catch((err: unknown) => {
      throw isRequired && isClusterError(err, 'BAD_REQUEST') ? cannotCompare('the leader') : err
    })
  if (surplus.length > 0) await requests.removeAll(surplus, options)
  return { version: id, merged }
}
