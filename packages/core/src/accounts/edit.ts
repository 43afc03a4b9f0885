/** The part of an edit that concerns requests: an account's pins, and the versions of named pins. */

import {
  differingOptions,
  ifUnchanged,
  type RequestRecord,
  type StoredRequest,
  scanHistory,
  scanRequests,
  targetOf,
  versionsOf,
} from '@cluster/accounts'
import { type AbortOptions, ClusterError, type Pin, type PinEdit, PinType } from '@cluster/interface'
import { parseOperation } from '@cluster/peer-kit'
import { checkNewLink } from '@cluster/publishing'
import { type AccountEdit, type AccountSteps, type Step, type StepOptions, withEdit } from '../claims/index.ts'
import type { AccountDeps } from './deps.ts'
import { checkedPin, type Put, place, recordOfPin, versionId } from './plan.ts'
import { ageKey, finishRename, siteServing, startRename } from './rename.ts'
import { pinOfRequest } from './shapes.ts'
import { committer, requestStep } from './steps.ts'

const unmarkedPin = (request: RequestRecord): Pin => ({ ...pinOfRequest(request), metadata: request.metadata })

const renamesVersion = ({ name }: PinEdit, request: RequestRecord): boolean =>
  request.keep !== undefined && name !== undefined && name !== request.name

const refusal = (from: string, why: string): ClusterError =>
  new ClusterError('BAD_REQUEST', { why: `cannot rename the versions of ${JSON.stringify(from)}: ${why}` })

/** The oldest comes first, so that both names stand for the newest version if a rename stops between two versions. */
function editStep(request: RequestRecord): Step {
  const step = requestStep('change', request)
  return { ...step, what: '', account: { ...step.account, key: ageKey(request, 'oldest') } }
}

export const accountEdit = (deps: AccountDeps, account: string, edit: PinEdit): Omit<AccountEdit, 'isExclusive'> => ({
  steps: {
    ...committer(deps),
    handles: (step) => step.account !== undefined,
    async prepare(step, options) {
      const stored = deps.store.tables.request(account, step.account?.request?.id ?? '')
      if (stored !== undefined && stored.state === undefined) return prepareEdit(deps, stored, edit, options)
      return { commands: [], result: { change: 'keep', what: 'not pinned' } }
    },
  },
  async plan(plan, selects, options) {
    const renamed: RequestRecord[] = []
    for await (const chunk of scanRequests(deps.store.rows, account, options)) {
      const requests = chunk.filter((request) => request.state === undefined && selects(unmarkedPin(request)))
      renamed.push(...requests.filter((request) => renamesVersion(edit, request)))
      const other = renamed.find(({ name }) => name !== renamed[0]?.name)
      if (other !== undefined)
        throw refusal(other.name, 'versions of another name are selected too. Rename one name at a time')
      await plan.add(requests.map(editStep))
    }
    await checkRename(deps, renamed, edit.name ?? '', options)
  },
})

async function checkRename(deps: AccountDeps, versions: readonly RequestRecord[], to: string, options: AbortOptions) {
  if (versions[0] === undefined) return
  const { account, name: from } = versions[0]
  const { tables } = deps.store
  if (to === '') throw refusal(from, 'a version needs a name')
  const site = await siteServing(deps, account, [from, to], options)
  if (site !== undefined)
    throw refusal(
      from,
      `that would change what the site ${site} serves. Run "sites rm ${site}", rename, and then serve the new name with "sites add"`,
    )
  // An interrupted rename leaves copies and moved versions under the new name, and can be repeated.
  const isCopy = (taken: RequestRecord) => versions.some(({ cid, keep }) => cid === taken.cid && keep === taken.keep)
  const others = new Set(versionsOf(tables, account, to).flatMap((taken) => (isCopy(taken) ? [] : taken.cid)))
  for await (const chunk of others.size > 0 ? scanHistory(deps.store.rows, { account }, options) : [])
    for (const { change, request, operation } of chunk.map(({ former }) => former))
      if (change === 'unpin' && request?.name === from && parseOperation(operation)?.command === 'edit')
        others.delete(request.cid)
  if (others.size > 0)
    throw refusal(from, `${JSON.stringify(to)} has versions too, which --keep would then remove. Choose another name`)
}

async function prepareEdit(
  deps: AccountDeps,
  stored: StoredRequest,
  edit: PinEdit,
  options: StepOptions,
): ReturnType<AccountSteps['prepare']> {
  const { account, createdAt, keep, size, isSizeFinal, isWrapped } = stored
  const { operation } = options
  const pin = checkedPin(deps, account, withEdit(unmarkedPin(stored), edit))
  const id = renamesVersion(edit, stored) ? versionId(account, pin) : stored.id
  const request = { ...recordOfPin(deps, account, id, pin), createdAt, keep, size, isSizeFinal, isWrapped }
  const keys = differingOptions(stored, request)
  if (keys.length === 0) return { commands: [], result: { change: 'keep' } }
  await checkNewLink(deps, pin, stored, { ...options, account })
  const needsPeers = keys.includes('replication')
  const held = await deps.state.get(targetOf(stored).cid)
  const isSharded = held?.type === PinType.meta
  // The root has been edited first, if it is selected. In a dry run, it still has its former factors.
  if (needsPeers && isSharded && !options.isDryRun && held.replicationFactorMin !== pin.replicationFactorMin)
    throw new ClusterError('BAD_REQUEST', {
      why: `this version has the replication of the sharded pin ${held.cid}: edit that CID`,
    })
  const hasPeers = isSharded || (held && deps.placement.holdersToKeep(held, pin.replicationFactorMin))
  const allocations = needsPeers && !hasPeers ? await place(deps, account, pin, { ...options, isWrapped }) : []
  // `update` would make an older version the newest.
  const put: Put = { type: 'put', how: 'restore', request, allocations, operation }
  const followUp = id === stored.id ? undefined : finishRename(stored, put, operation)
  const first = followUp ? startRename(deps.store.tables, stored, put) : put
  return { commands: [ifUnchanged(stored, first)], followUp, result: { what: keys.join(', ') } }
}
