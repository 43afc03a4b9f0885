import type { ClusterApi, Site, Takedown } from '@cluster/interface'

const CID = 'bafkreibm6jg3ux5qumhcn2b3flc3tyu6dmlb4xa7u5bf44yegnrjhc4yeq'

export const SITE: Site = { subdomain: 'blog.acme', account: 'acme', name: 'a "blog" <&>', cid: CID }
export const GRANT: Site = { host: 'example.org', account: 'acme' }
export const BLOCK: Takedown = { path: `/ipfs/${CID}/ü`, reason: 'a "notice"', createdAt: 1_767_225_600_001 }
export const LIST: Takedown = { list: 'abuse', cid: CID, rules: 2, reason: '', createdAt: 1_767_225_600_002 }

/** Sites and takedowns that return non-empty data on every route. */
export const busyGateway = (): Required<Pick<ClusterApi, 'gateway' | 'sites' | 'takedowns'>> => ({
  gateway: () => ({ url: 'https://example.net', hasSubdomains: true }),
  sites: {
    list: async () => [SITE, GRANT],
    shares: async () => [{ cid: SITE.cid ?? '', account: 'acme', name: 'ü.txt', expiresAt: 1 }],
    link: async (cid) => ({ cid, isServed: true }),
    set: async () => SITE,
    remove: async () => SITE,
    stop: async () => [SITE],
    grant: async () => GRANT,
  },
  takedowns: {
    list: async () => [BLOCK, LIST],
    block: async () => BLOCK,
    unblock: async () => BLOCK,
    async importList(_name, text) {
      for await (const _ of text);
      return LIST
    },
    removeList: async () => LIST,
  },
})
