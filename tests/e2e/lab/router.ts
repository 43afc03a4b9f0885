/** A delegated router with fixed records, to run on a host of the lab. It ends with that host. */

import { createServer } from 'node:http'

export interface RouterSetup {
  readonly port: number
  readonly provider: { readonly ID: string; readonly Addrs: readonly string[] }
  /** The CIDs that the provider has, in version 1. */
  readonly cids: readonly string[]
  /** How long it takes to find nothing. A public router walks the DHT first. */
  readonly missMs: number
}

process.once('message', ({ port, provider, cids, missMs }: RouterSetup) => {
  const server = createServer(({ url = '' }, response) => {
    const isKnown = cids.includes(/^\/routing\/v1\/providers\/(\w+)/.exec(url)?.[1] ?? '')
    const Providers = isKnown ? [{ Schema: 'peer', ...provider }] : []
    response.setHeader('content-type', 'application/json')
    setTimeout(() => response.end(JSON.stringify({ Providers })), isKnown ? 0 : missMs)
  })
  server.listen(port, () => process.send?.('listening'))
})
