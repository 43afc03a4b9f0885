/**
 * A restore leaves links as they are. But a cluster that replaces a lost one has no links to leave, and its users expect
 * their sites, shares and takedowns back (docs/reference/backups.md#links).
 */

import { scanHistory } from '@cluster/accounts'
import {
  type AbortOptions,
  type BackupTrailer,
  kindOf,
  PINSET_BACKUP,
  type Pin,
  PUBLIC_BACKUPS,
  pinMarks,
  rulesOf,
} from '@cluster/interface'
import { accountRows, type Step, withLinkOf } from '@cluster/peer-kit'
import { CidSet } from '@cluster/pinset'
import type { BulkDeps } from '../deps.ts'
import { PHASES, type Plan } from './plan.ts'

/** Whether a step would add a share, a site or a takedown. */
export const addsLink = (step: Step): boolean =>
  step.change === 'add' && (pinMarks(step.pin).published !== undefined || rulesOf(step.pin).managed !== undefined)

function withoutLink(step: Step): Step {
  const { pin } = step
  const { managed } = rulesOf(pin)
  if (managed) return { change: 'keep', pin, what: managed.what, keepsLink: true }
  return { ...step, pin: withLinkOf(undefined, pin), keepsLink: true }
}

export interface LinkSource {
  /** The steps that `addsLink` has selected. They wait for the trailer, which is the last line of a backup. */
  readonly waiting: Plan
  readonly trailer: BackupTrailer | undefined
  readonly wasEmpty: boolean
  /** A merge carries over takedowns, like revocations. */
  readonly merges: boolean
}

/** A new cluster may have pinned its own scheduled backup, and may need settings before a restore. */
export const showsUse = (pin: Pin): boolean =>
  pin.cid !== PUBLIC_BACKUPS.cid && kindOf(pin) !== 'setting' && pinMarks(pin).savedFrom !== PINSET_BACKUP

const started = (step: Step): Step => ({
  ...step,
  linkNote: rulesOf(step.pin).managed ? `${step.pin.name} is back` : `${step.pin.cid} is shared again`,
})

/**
 * Moves the waiting steps to the plan. Shares and sites are restored only in a cluster that has never been used. Another
 * cluster ID does not show that, since `state restore` and `state recover` change it. A takedown makes nothing public, so
 * it is also restored in a used cluster, such as one whose first restore was interrupted.
 */
export async function planLinks(deps: BulkDeps, plan: Plan, source: LinkSource, options: AbortOptions): Promise<void> {
  const { waiting, trailer, wasEmpty, merges } = source
  const { cluster } = deps.consensus.status()
  // Crdt clusters, and those that Go peers have started, have no ID.
  const isOwnBackup = Boolean(cluster) && trailer?.cluster === cluster
  let changed: CidSet | undefined
  for (const phase of PHASES)
    for await (const steps of waiting.steps(phase, options)) {
      if (!isOwnBackup) changed ??= await cidsInHistory(deps, options)
      const returns = ({ pin }: Step) =>
        ['takedown', 'denylist'].includes(kindOf(pin))
          ? merges || changed?.has(pin.cid) === false
          : wasEmpty && changed?.size === 0
      await plan.add(steps.map((step) => (returns(step) ? started(step) : withoutLink(step))))
    }
}

async function cidsInHistory(deps: BulkDeps, { signal }: AbortOptions): Promise<CidSet> {
  const options = signal ? { signal } : {}
  const cids = new CidSet()
  for await (const entries of deps.undo.formerPins(options))
    for (const { pin } of entries) if (showsUse(pin)) cids.add(pin.cid)
  for await (const chunk of scanHistory(accountRows(deps.consensus), {}, options))
    for (const { former } of chunk) if (former.request !== undefined) cids.add(former.request.cid)
  return cids
}
