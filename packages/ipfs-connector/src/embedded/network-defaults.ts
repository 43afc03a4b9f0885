/** The public services that a node uses unless it is configured otherwise. */

/** For a configuration without `routers`. Never add one: it would learn the CIDs of clusters that did not choose it. */
export const DEFAULT_ROUTERS: readonly string[] = ['https://delegated-ipfs.dev']

/** The `routers` of a new configuration. They have different operators. */
export const INITIAL_ROUTERS: readonly string[] = ['https://delegated-ipfs.dev', 'https://cid.contact']

/** `init` omits them, so a release can change them. */
export const DEFAULT_BOOTSTRAP: readonly string[] = [
  '/dnsaddr/bootstrap.libp2p.io/p2p/QmNnooDu7bfjPFoTZYxMNLWUQJyrVwtbZg5gBMjTezGAJN',
  '/dnsaddr/bootstrap.libp2p.io/p2p/QmQCU2EcMqAqQPR2i9bChDtGNJchTbq5TbXJJ16u19uLTa',
  '/dnsaddr/bootstrap.libp2p.io/p2p/QmbLHAnMoJPWSCR5Zhtx6BHJX9KiKNN6tpvbUcqanj75Nb',
  '/dnsaddr/bootstrap.libp2p.io/p2p/QmcZf59bWwK5XFi76CZX8cbJ4BhTzzA3gU1ZjYZcYW3dwt',
  '/ip4/104.131.131.82/tcp/4001/p2p/QmaCpDMGvV2BGHeYERUEnRQAwe3N8SzbUtfsmvsqQLuvuJ',
]
