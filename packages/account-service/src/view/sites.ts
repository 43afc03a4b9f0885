import type { AccountHandlers } from '@cluster/interface'
import type { AccountRequests } from './requests.ts'

export function accountSites(requests: AccountRequests): AccountHandlers['sites'] {
  const sites = () => requests.deps.sites.of(requests.name)
  return {
    async list(options = {}) {
      await requests.ready(options)
      return sites().list(options)
    },
    async shares(options = {}) {
      await requests.ready(options)
      return sites().shares(options)
    },
    async link(cid, options = {}) {
      await requests.ready(options)
      return sites().link(cid, options)
    },
    async set(wanted, options = {}) {
      await requests.ready(options)
      return sites().set(wanted, options)
    },
    async stop(name, options = {}) {
      await requests.ready(options)
      return sites().stop(name, options)
    },
    async remove(address, options = {}) {
      await requests.ready(options)
      return sites().remove(address, options)
    },
  }
}
