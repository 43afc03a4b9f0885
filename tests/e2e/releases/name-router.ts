import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Peer } from '../src/peer.ts'

export interface NameRouter extends Disposable {
  /** IPNS records in base64, by key. */
  readonly records: Map<string, string>
  /** How many records it has sent. */
  readonly answers: number
}

/** Starts a delegated router that knows only IPNS records. From its next start, the peer asks it five times a second. */
export async function startNameRouter({ setup }: Peer): Promise<NameRouter> {
  const records = new Map<string, string>()
  let answers = 0
  const server = createServer(({ url = '' }, response) => {
    const record = records.get(url.replace('/routing/v1/ipns/', ''))
    if (record === undefined) return void response.writeHead(404).end()
    answers++
    response.writeHead(200, { 'content-type': 'application/vnd.ipfs.ipns-record' }).end(Buffer.from(record, 'base64'))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  setup.env.CLUSTER_EMBEDDED_ROUTERS = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  setup.env.CLUSTER_IPNSFOLLOWINTERVAL = '200ms'
  return {
    records,
    get answers() {
      return answers
    },
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  }
}
