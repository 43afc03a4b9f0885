import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { isIPv4 } from 'node:net'
import { AUTHORITATIVE_ANSWER, decode, encode, RECURSION_AVAILABLE, RECURSION_DESIRED } from 'dns-packet'

const TTL_SECONDS = 1
const NXDOMAIN = 3

function answerTo(query: Buffer, recordOf: (name: string) => string | undefined): Buffer {
  const { id, questions = [] } = decode(query)
  const name = questions[0]?.name ?? ''
  const data = recordOf(name.toLowerCase())
  const flags = AUTHORITATIVE_ANSWER | RECURSION_DESIRED | RECURSION_AVAILABLE
  if (data === undefined) return encode({ type: 'response', id, questions, flags: flags | NXDOMAIN })
  const answer = { type: isIPv4(data) ? 'A' : 'TXT', name, ttl: TTL_SECONDS, data } as const
  return encode({ type: 'response', id, questions, flags, answers: answer.type === questions[0]?.type ? [answer] : [] })
}

/** Runs a DNS server for the programs on this host. An IPv4 address is an A record, and other text a TXT record. */
export async function serveNames(recordOf: (name: string) => string | undefined): Promise<void> {
  const socket = createSocket('udp4')
  socket.on('message', (query, { port, address }) => socket.send(answerTo(query, recordOf), port, address))
  socket.bind(53, '127.0.0.1')
  await once(socket, 'listening')
}
