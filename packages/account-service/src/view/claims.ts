import type { ClaimHandlers, RequestStore } from '@cluster/peer-kit'
import { requestStore } from '../request-store.ts'
import { withinQuota } from '../undo-versions.ts'
import type { AccountRequests } from './requests.ts'

/** Runs the use cases of claims on an account's requests, within its scopes and its quota. */
export function accountClaims(requests: AccountRequests): ClaimHandlers {
  const { deps, name: account } = requests
  const store = withinScopes(requests, requestStore(requests))
  const claims = deps.claims.handlersOf({ account, requests: store })
  return {
    async *history(options = {}) {
      await requests.ready(options)
      yield* claims.history(options)
    },
    async operations(options = {}) {
      await requests.ready(options)
      return claims.operations(options)
    },
    async *undo(operation, options = {}) {
      await requests.ready(options)
      yield* deps.claims.handlersOf({ account, requests: withinQuota(deps, account, store) }).undo(operation, options)
    },
    async *editPins(selection, edit, options = {}) {
      // The results list pins.
      await requests.begin(['read'], options)
      yield* claims.editPins(selection, edit, options)
    },
    async *bulk(changes, options = {}) {
      await requests.ready(options)
      yield* claims.bulk(changes, { ...options, purges: options.purges === true || !requests.holdsRemovals(options) })
    },
  }
}

/** One of the two scopes admits a bulk request, so each of its lines is checked. */
const withinScopes = (requests: AccountRequests, store: RequestStore): RequestStore => ({
  ...store,
  async put(step, options) {
    requests.need('pin')
    return store.put(step, options)
  },
  async remove(step, options) {
    requests.need('unpin')
    return store.remove(step, options)
  },
})
