import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { generateKeyPair } from '@libp2p/crypto/keys'
import dnsPacket from 'dns-packet'
import { createIPNSRecord, marshalIPNSRecord } from 'ipns'
import { base36 } from 'multiformats/bases/base36'
import { onTestFinished } from 'vitest'

const NXDOMAIN = 3

/** Answers a DNS query from `links`, which maps domains to paths. The answer may be cached for an hour. */
export function dnsAnswer(query: Buffer, links: ReadonlyMap<string, string>): Buffer {
  const { id, questions = [] } = dnsPacket.decode(query)
  const answers = [...links]
    .map(([domain, path]) => ({
      type: 'TXT' as const,
      name: `_dnslink.${domain}`,
      ttl: 3_600,
      data: ['dnslink=', path],
    }))
    .filter(({ name }) => name === questions[0]?.name)
  return dnsPacket.encode({ type: 'response', id, flags: answers.length === 0 ? NXDOMAIN : 0, questions, answers })
}

/** Serves HTTP until the test ends, and returns the URL. */
export async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  onTestFinished(() => server.close().closeAllConnections())
  await once(server, 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

export async function newName() {
  const secret = await generateKeyPair('Ed25519')
  const sign = async (path: string, sequence: bigint, lifetimeMs = 3_600_000) =>
    marshalIPNSRecord(await createIPNSRecord(secret, path, sequence, lifetimeMs, { v1Compatible: false }))
  return { key: secret.publicKey.toCID().toString(base36), sign }
}
