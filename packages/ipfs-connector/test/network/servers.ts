/** Mock routers and gateways on loopback, and nodes that use only those. */

import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { rawBlock } from '@cluster/ipfs-connector/testing'
import * as cbor from '@ipld/dag-cbor'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import { onTestFinished } from 'vitest'
import { startNode, tempFolder } from '../nodes.ts'

export const newId = async () => `${(await generateKeyPair('Ed25519')).publicKey}`

export async function serve(listener: RequestListener) {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  const { port } = server.address() as AddressInfo
  const served = { url: `http://127.0.0.1:${port}`, address: `/dns4/localhost/tcp/${port}`, connections: 0 }
  server.on('connection', () => served.connections++)
  return served
}

export const routerOf = async (Providers: object[]) =>
  (await serve((_, res) => res.end(JSON.stringify({ Providers })))).url

/** The provider record of a new gateway. */
export const gateway = async (listener: RequestListener) => ({
  ID: await newId(),
  Addrs: [`${(await serve(listener)).address}/http`],
})

export const fetching = async (config: object) =>
  startNode(await tempFolder(), { network: 'fetching', routers: [], bootstrap: [], ...config })

export const maySearch = async () => true

export async function dagOf(leafCount: number) {
  const leaves = Array.from({ length: leafCount }, (_, i) => rawBlock(`leaf ${i}`))
  const data = cbor.encode(leaves.map(({ cid }) => CID.parse(cid)))
  const root = { cid: `${CID.createV1(cbor.code, await sha256.digest(data))}`, data }
  return { root, leaves, blocks: [root, ...leaves] }
}
