/** An upload that becomes a version of a named pin (docs/reference/accounts.md#uploading-a-version). */

import { higher, ifSameVersions, isUnreleased, outdatedByNext, type StoredRequest, versionsOf } from '@cluster/accounts'
import {
  BACKUP_RETENTION,
  currentPins,
  keepsAllOf,
  parseRetention,
  type Retention,
  retentionOf,
  retentionText,
} from '@cluster/accounts/versions'
import {
  type AddOptions,
  badRequest,
  type ChangeOptions,
  type CidText,
  ClusterError,
  inheritedFactors,
  isClusterError,
  isIncompleteVersion,
  isUnsetTime,
  millisOf,
  type PeerId,
  type Pin,
  type PinRequest,
  pinMarks,
} from '@cluster/interface'
import { holdersOf } from '@cluster/peer-kit'
import { assertSameSource, marksOfUpload, onlyRenews, withVersionMarks } from '../backup-marks.ts'
import { withoutFollowing } from '../following.ts'
import { checkedPin, versionId } from '../plan.ts'
import { assertConfirmed, currentRetention, isBackup, nextRetention, storedKeep } from '../retention.ts'
import type { Pinned } from '../upload-owner.ts'
import type { AccountRequests } from './requests.ts'
import type { Sized } from './version-size.ts'

/** A commit is planned again each time that the versions of the name change under it. */
const ATTEMPTS_MAX = 100

export interface VersionUpload {
  /** With the replication factors that the version inherits. */
  readonly addOptions: AddOptions
  /** The peers of the other versions, which have most blocks of this one. */
  readonly preferred: readonly PeerId[]
  /** The versions whose room in the quota the upload may use. */
  readonly displaced: readonly StoredRequest[]
  /** `bytes` is the size that the root declares. */
  commit(root: Pin, bytes: number | undefined, sized?: Sized): Promise<Pinned>
}

interface Wanted {
  readonly requests: AccountRequests
  readonly given: AddOptions
  readonly options: ChangeOptions
}

/** Checks all that can be checked before the content is read. Undefined for an upload that is no version. */
export async function beginVersion(
  requests: AccountRequests,
  given: AddOptions,
  options: ChangeOptions,
): Promise<VersionUpload | undefined> {
  const { deps, name: account } = requests
  const { store, placement } = deps
  const { name, ifCurrent } = given
  if (given.keep === undefined) {
    if (isBackup([given])) await store.assertMaySave(account, options)
    if (given.isIncomplete || given.acceptsLoss || given.takesOver || ifCurrent !== undefined)
      throw badRequest('incomplete, accept, take-over and if-current need keep')
    // A name stands for its newest pin, so this one would be restored in place of the backup.
    if (name !== '' && !given.noPin && isBackup(versionsOf(store.tables, account, name)))
      throw new ClusterError('VERSION_REFUSED', {
        why: `${JSON.stringify(name)} is the name of a backup. Fix: choose another name`,
      })
    return undefined
  }
  if (name === '') throw badRequest('keep needs a name')
  if (given.noPin || given.shard) throw badRequest('keep cannot be combined with no-pin or shard')
  await requests.begin(['add', 'pin'], options)
  await store.assertSupported(options)
  const first = await review({ requests, given, options })
  const { versions, edited } = first
  assertConfirmed(deps, { account, name }, first.policy, given)
  if (isBackup([given, ...versions])) await store.assertMaySave(account, options)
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
    displaced: outdatedByNext(versions, keepFor(first, given.isIncomplete)),
    async commit(root, bytes, sized = {}) {
      for (let attempt = 1; ; attempt++) {
        const plan = await review(wanted, root.cid)
        try {
          return await commit(wanted, plan, { root, bytes, sized })
        } catch (err) {
          if (!isClusterError(err, 'NAME_CHANGED') || attempt === ATTEMPTS_MAX) throw err
        }
      }
    },
  }
}

interface Plan {
  readonly versions: readonly StoredRequest[]
  /** The version that has the same content. */
  readonly same: StoredRequest | undefined
  /** The pin that `ifCurrent` names. */
  readonly edited: Pin | PinRequest | undefined
  readonly policy: Retention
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
  assertSameSource(versions, given)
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
  const asked = askedOf(given)
  const policy = nextRetention(deps, { ...given, account }, asked)
  const keepsPolicy = () => keepsAllOf(policy, currentRetention(deps, { account, name }))
  const [newest] = versions
  const onlyAdds = newest === undefined || (isBackup(versions) && keepsPolicy() && !weakens(given, newest))
  if (!onlyAdds || !isBackup([given]) || ifCurrent !== undefined) requests.need('unpin')
  return { versions, same, edited, policy }
}

/** Whether the next version is worth less than those that it will displace. */
function weakens(given: AddOptions, newest: StoredRequest): boolean {
  const factors = ['replicationFactorMin', 'replicationFactorMax'] as const
  const isLower = factors.some((key) => given[key] !== 0 && higher(given[key], newest[key]) !== given[key])
  const expiresAt = isUnsetTime(given.expireAt) ? Infinity : millisOf(given.expireAt)
  return isLower || given.acceptsLoss === true || expiresAt < (newest.expiresAt ?? Infinity)
}

/** `save` sends 7 to ask for the default policy. If its user wants exactly seven, it also puts that in the metadata. */
function askedOf(given: AddOptions): string | undefined {
  const { keep, metadata } = given
  if (keep === undefined || keep === 'inherit') return undefined
  return retentionText(keep === BACKUP_RETENTION.last ? retentionOf([{ keep, metadata }]) : parseRetention(keep))
}

interface Uploaded {
  readonly root: Pin
  readonly bytes: number | undefined
  readonly sized: Sized
}

async function commit({ requests, given, options }: Wanted, plan: Plan, uploaded: Uploaded): Promise<Pinned> {
  const { versions, same, edited } = plan
  const { root, bytes, sized } = uploaded
  const { cid, allocations } = root
  const nowMs = Math.round(requests.deps.clock.now())
  const { loss, metadata: marked } = marksOfUpload({ versions, given, same, bytes, nowMs })
  // If only new files are missing, the upload repeats a complete version, which must stay one.
  const repeatsComplete = same !== undefined && isUnreleased(same) && !isIncompleteVersion(same)
  const lacksFiles = given.isIncomplete || loss !== undefined || isIncompleteVersion(edited ?? given)
  const metadata = withVersionMarks(marked, given, { isIncomplete: lacksFiles && !repeatsComplete })
  const version = withoutFollowing({ ...given, cid, metadata, userAllocations: [] })
  const asked = { keep: retentionText(plan.policy), isConfirmed: given.isConfirmed }
  const planPut = async () => {
    const put = await requests.planVersion(version, { ...options, ...asked, allocations, isUpload: true })
    const operation = same && onlyRenews(same, put.request) ? undefined : put.operation
    return { ...put, operation, request: { ...put.request, ...sized } }
  }
  const id = versionId(requests.name, version)
  const seen = { account: requests.name, name: given.name, versions: versions.map(({ createdAt }) => createdAt) }
  const dependsOnVersions =
    given.ifCurrent !== undefined || isBackup([given]) || keepFor(plan, lacksFiles) !== plan.policy.last
  const { merged } = await requests.merge({ id, name: given.name }, planPut, options, (command) =>
    dependsOnVersions ? ifSameVersions(seen, command) : command,
  )
  return { version: id, merged, ...(loss !== undefined && { loss }) }
}

const keepFor = ({ policy, versions, same }: Plan, isIncomplete = false): number =>
  storedKeep(
    policy,
    isIncomplete,
    versions.filter((version) => version !== same),
  )
