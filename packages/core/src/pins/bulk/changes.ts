import {
  type BulkChange,
  type BulkOptions,
  type ChangeOptions,
  ClusterError,
  type RestoredPin,
} from '@cluster/interface'
import { differingKeys, isPart } from '@cluster/pinset'
import { isCommand, SINGLE_COMMANDS } from '../../history/operation.ts'
import type { BulkDeps } from '../deps.ts'
import { applyBulkChange } from './apply.ts'
import type { Plan, Step } from './plan.ts'

const CHUNK = 256

const badRequest = (why: string) => new ClusterError('BAD_REQUEST', { why })

/** Applies a client's list of pins and unpins as one operation. */
export function applyChanges(
  deps: BulkDeps,
  changes: AsyncIterable<BulkChange>,
  { command = 'bulk', ...options }: { readonly command?: string } & BulkOptions & ChangeOptions = {},
): AsyncGenerator<readonly RestoredPin[]> {
  const plan = async (plan: Plan): Promise<void> => {
    if (!isCommand(command))
      throw badRequest(`invalid command ${JSON.stringify(command)}: use up to 32 lowercase letters, digits and hyphens`)
    let steps: Step[] = []
    for await (const change of changes) {
      if (steps.push(...(await stepsOf(deps, change))) < CHUNK) continue
      await plan.add(steps)
      steps = []
    }
    await plan.add(steps)
    for (const phase of ['removals', 'sharded removals'] as const)
      for await (const removals of plan.steps(phase, options))
        for (const { pin } of removals)
          if (plan.has('pins', pin.cid))
            throw badRequest(
              `${pin.cid} is both pinned and unpinned in this request: send only the pin or only the unpin`,
            )
  }
  return applyBulkChange(deps, { command: SINGLE_COMMANDS.has(command) ? `bulk-${command}` : command, plan }, options)
}

async function stepsOf({ state }: BulkDeps, change: BulkChange): Promise<readonly Step[]> {
  const stored = await state.get(change.type === 'pin' ? change.pin.cid : change.cid)
  if (change.type === 'unpin') return stored === undefined ? [] : [{ change: 'remove', pin: stored, what: '' }]
  const { pin } = change
  if (isPart(pin))
    throw badRequest(`${pin.cid} is a shard or cluster DAG node, which can only be pinned by adding its content`)
  const what = stored === undefined ? '' : differingKeys(stored, pin).join(', ')
  return [{ change: stored === undefined ? 'add' : 'change', pin, what, isRequest: true }]
}
