/**
 * A restore leaves links as they are. But a cluster that replaces a lost one has no links to leave, and its users expect
 * their sites, shares and takedowns back (docs/reference/backups.md#links).
 */

import { scanHistory } from '@cluster/accounts'
import { type AbortOptions, type BackupTrailer, kindOf, pinMarks, rulesOf } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import { withLinkOf } from '../../../common/merged-options.ts'
import { formerPins } from '../../../storage/history/queries.ts'
import type { BulkDeps } from '../deps.ts'
import { PHASES, type Plan, type Step } from './plan.ts'

const lineOf = ({ account }: Step) => (account?.line && 'request' in account.line ? account.line : undefined)

/** Whether a step would add a share, a site or a takedown. */
export const addsLink = (step: Step): boolean =>
  step.change === 'add' &&
  (pinMarks(lineOf(step)?.request ?? step.pin).published !== undefined || rulesOf(step.pin).managed !== undefined)

function withoutLink(step: Step): Step {
  const { pin, account } = step
  const { managed } = rulesOf(pin)
  if (managed) return { change: 'keep', pin, what: managed.what, keepsLink: true }
  const line = lineOf(step)
  return line === undefined
    ? { ...step, pin: withLinkOf(undefined, pin), keepsLink: true }
    : {
        ...step,
        account: { ...account, line: { ...line, request: withLinkOf(undefined, line.request) } },
        keepsLink: true,
      }
}

export interface LinkSource {
  /** The steps that `addsLink` has selected. They wait for the trailer, which is the last line of a backup. */
  readonly waiting: Plan
  readonly trailer: BackupTrailer | undefined
  readonly wasEmpty: boolean
  /** A merge carries over takedowns, like revocations. */
  readonly merges: boolean
}

/** Moves the waiting steps to the plan. They keep their links only if this cluster cannot have stopped those. */
export async function planLinks(deps: BulkDeps, plan: Plan, source: LinkSource, options: AbortOptions): Promise<void> {
  const { waiting, trailer, wasEmpty, merges } = source
  const { cluster } = deps.consensus.status()
  // Crdt clusters, and those that Go peers have started, have no ID.
  const isNew = trailer?.cluster || cluster ? trailer?.cluster !== cluster : wasEmpty
  let changed: CidSet | undefined
  for (const phase of PHASES)
    for await (const steps of waiting.steps(phase, options)) {
      if (isNew) changed ??= await cidsInHistory(deps, options)
      const returns = ({ pin }: Step) =>
        changed?.has(pin.cid) === false || (merges && ['takedown', 'denylist'].includes(kindOf(pin)))
      await plan.add(steps.map((step) => (returns(step) ? step : withoutLink(step))))
    }
}

async function cidsInHistory(deps: BulkDeps, { signal }: AbortOptions): Promise<CidSet> {
  const options = signal ? { signal } : {}
  const cids = new CidSet()
  for await (const entries of formerPins(deps, options)) for (const { pin } of entries) cids.add(pin.cid)
  const rows = deps.consensus.accountLog?.rows
  for await (const chunk of rows ? scanHistory(rows, {}, options) : [])
    for (const { former } of chunk) if (former.request !== undefined) cids.add(former.request.cid)
  return cids
}
