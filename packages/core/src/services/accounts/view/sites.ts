import { ClusterError, type SiteApi } from '@cluster/interface'
import type { AccountRequests } from './requests.ts'

/** The sites of one account, within the scopes of one token. They need the same scopes as the named pins they serve. */
export function accountSites(requests: AccountRequests): SiteApi {
  const sites = () => requests.deps.sites.of(requests.name)
  return {
    async list(options = {}) {
      await requests.begin(['read'], options)
      return sites().list(options)
    },
    async shares(options = {}) {
      await requests.begin(['read'], options)
      return (await sites().shares?.(options)) ?? []
    },
    async set(wanted, options = {}) {
      await requests.begin(['pin', 'unpin'], options)
      return sites().set(wanted, options)
    },
    async remove(address, options = {}) {
      await requests.begin(['pin', 'unpin'], options)
      return sites().remove(address, options)
    },
    grant: () => Promise.reject(new ClusterError('SCOPE_MISSING', { scope: 'admin' })),
  }
}
