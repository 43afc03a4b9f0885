/** `pin rm` with names. */

import { nameHolderOf } from '@cluster/accounts/versions'
import { ADMIN_ACCOUNT, type CidText, followedPath, isCompleteCid, pinMarks, pinViews } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { pathArgument } from './arguments.ts'
import { ClientError } from './client-error.ts'
import type { Session } from './commands/base-command.ts'
import { terminalConfirm } from './confirm.ts'
import { noteFollowing } from './following.ts'
import { countOf } from './format/human.ts'
import { distinctPins, isVersion, type NamedPin, quoted, removalOf, requestsNamed, resolveName } from './pin-names.ts'
import { sitesOf } from './publish/sites.ts'
import { allRequests } from './request-pages.ts'
import { printSteps } from './steps.ts'

/** A path, or some pins of a name. `risk` describes those whose removal has to be confirmed. */
export type Target = string | { readonly pins: readonly NamedPin[]; readonly risk: string | undefined }

/** What an argument removes. `only` selects one version of a name. Throws ClientError. */
export async function targetOf(session: Session, text: string, only: CidText | undefined): Promise<Target> {
  const { path, named } = await resolveName(session, text, pathArgument, { isWhole: true })
  if (named === undefined) {
    if (only !== undefined) throw new ClientError('', '--cid needs a name as the argument')
    // A script that repeats the removal of an upload must not take its version away.
    const isTyped = process.stdout.isTTY && terminalConfirm() !== undefined && isCompleteCid(text)
    return (isTyped && (await versionsHolding(session, text))) || path
  }
  const name = quoted(named.name)
  if (only !== undefined) {
    const pins = named.pins.filter(({ cid }) => cid === only)
    if (pins.length > 0) return { pins, risk: undefined }
    throw new ClientError('', `${only} is not a version of ${name}. Fix: choose one from "pin versions"`)
  }
  const version = named.pins.find(isVersion)?.request
  const isSite = version !== undefined && (await sitesOf(session, version)).length > 0
  const { length } = distinctPins(named)
  const risk = `${countOf(length, 'version')} of ${isSite ? `the website ${name}, which goes offline` : name}`
  return { pins: named.pins, risk: length > 1 || isSite ? risk : undefined }
}

/** The caller's versions with a CID, unless the caller has another pin of it. */
async function versionsHolding({ client, caller }: Session, cid: CidText): Promise<Target | undefined> {
  const pin = await client.allocation(cid).catch((err: unknown): undefined => {
    // The unpin reports its own error, and needs no permission to read.
    if (!(err instanceof RestError)) throw err
  })
  if (pin === undefined || (pinViews(pin).own !== undefined && pinMarks(pin).versionOf === undefined)) return undefined
  const account = (await caller())?.account?.name ?? ADMIN_ACCOUNT
  const requests = await Array.fromAsync(allRequests(client, { cids: [cid] }))
  const versions = requests.filter((request) => request.account === account && request.keep !== undefined)
  const risk = `${cid}, a version of ${versions.map(({ name }) => quoted(name)).join(' and ')}`
  return versions.length === 0 ? undefined : { pins: versions.map(nameHolderOf), risk }
}

/** Removes all targets as one operation, and returns their CIDs. Throws ClientError without a needed confirmation. */
export async function removeTargets(
  { client, out, caller }: Session,
  targets: readonly Target[],
  { isConfirmed, isDryRun, purges }: Readonly<Record<'isConfirmed' | 'isDryRun' | 'purges', boolean>>,
): Promise<ReadonlySet<CidText>> {
  const names = targets.filter((target) => typeof target !== 'string')
  const risks = names.flatMap(({ risk }) => risk ?? []).join(', and ')
  if (risks !== '' && !isConfirmed && !isDryRun) {
    const confirm = terminalConfirm()
    if (confirm === undefined)
      throw new ClientError('', `this would remove ${risks}. Fix: confirm with --yes, or select a version with --cid`)
    if (!(await confirm(`Remove ${risks}?`))) throw new ClientError('', 'cancelled: nothing was changed')
  }
  // Versions go first, since sharded content cannot be unpinned while one relies on it.
  const pins = names.flatMap((each) => each.pins).sort((a, b) => Number(isVersion(b)) - Number(isVersion(a)))
  const paths = targets.filter((target) => typeof target === 'string')
  const changes = [...pins.map(removalOf), ...paths.map((path) => ({ type: 'unpin', path }) as const)]
  const removed = new Set<CidText>()
  async function* steps() {
    for await (const step of client.bulk(changes, { command: 'unpin', isDryRun, purges })) {
      // As in `pin rm CID`, it is an error if there is nothing to remove.
      const isMissed = step.change === 'keep' && step.error === '' && !removed.has(step.cid)
      if (isMissed) yield { ...step, error: 'there is no pin to remove' }
      // A dry run would say that the CID stays pinned for a version that an earlier step removes.
      else yield isDryRun && removed.has(step.cid) ? { ...step, what: '' } : step
      removed.add(step.cid)
    }
  }
  await printSteps(steps(), out, {
    isDryRun,
    isAccount: (await caller())?.account !== undefined,
    summary: ({ remove, failed }) => `${remove} ${isDryRun ? 'to be ' : ''}unpinned, ${failed} failed`,
  })
  if (!isDryRun) await confirmUnfollowed({ client, caller }, pins)
  return removed
}

/** The leader may have added a version since `removed` was listed, for example during the confirmation. */
async function confirmUnfollowed(
  session: Pick<Session, 'client' | 'caller'>,
  removed: readonly NamedPin[],
): Promise<void> {
  for (const { request } of removed) {
    if (request === undefined || followedPath(request) === undefined) continue
    const [newest] = (await requestsNamed(session, request.name)).versions
    if (followedPath(newest) !== undefined)
      throw new ClientError(
        '',
        `${quoted(request.name)} got a new version meanwhile, and still follows its path. Fix: run "pin rm" again`,
      )
    noteFollowing(request, 'no longer follows')
  }
}
