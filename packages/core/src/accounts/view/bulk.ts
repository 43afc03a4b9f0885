import { differingOptions } from '@cluster/accounts'
import type { AccountSteps } from '../../claims/index.ts'
import { committer, requestRemoval } from '../steps.ts'
import type { AccountRequests } from './requests.ts'

const NAMED = 'version of a named pin'

/** Applies the lines of a bulk request to an account's requests instead of the pinset. */
export const bulkSteps = (requests: AccountRequests): AccountSteps => ({
  ...committer(requests.deps),
  handles: () => true,
  async prepare({ change, pin, requestId: id }, options) {
    const { operation } = options
    if (change === 'remove') {
      requests.need('unpin')
      if (id !== undefined)
        return requestRemoval(requests.deps, { account: requests.name, id, cid: pin.cid }, operation)
      const { removed, version } = await requests.toUnpin(pin.cid, options)
      const [first] = removed
      if (first === undefined) return { commands: [], result: { change: 'keep', what: version ? NAMED : 'not pinned' } }
      return {
        commands: requests.removals(removed, operation),
        result: { name: first.name, what: version ? NAMED : requests.holdsRemovals(options) ? '' : 'no grace period' },
      }
    }
    requests.need('pin')
    const put = await requests.planPlain(pin, options)
    const stored = requests.deps.store.tables.request(requests.name, put.request.id)
    const result = stored && { change: 'change' as const, what: differingOptions(stored, put.request).join(', ') }
    return { commands: [{ ...put, operation }], result: result ?? {} }
  },
})
