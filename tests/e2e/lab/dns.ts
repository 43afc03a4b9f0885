import { createSocket } from 'node:dgram'
import { once } from 'node:events'

const HEADER = 12
const TYPE_A = 1
const TTL_SECONDS = 5
const NXDOMAIN = 3

/** Answers one DNS query (RFC 1035). Only A records are supported. */
function answerTo(query: Buffer, addressOf: (name: string) => string | undefined): Buffer {
  const labels: string[] = []
  let at = HEADER
  for (let length = query.readUInt8(at); length > 0; length = query.readUInt8(at)) {
    labels.push(query.toString('latin1', at + 1, at + 1 + length))
    at += length + 1
  }
  const question = query.subarray(HEADER, at + 5)
  const address = addressOf(labels.join('.').toLowerCase())
  const isFound = address !== undefined && query.readUInt16BE(at + 1) === TYPE_A

  const header = Buffer.alloc(HEADER)
  query.copy(header, 0, 0, 2)
  header.writeUInt16BE(0x8580 | (address === undefined ? NXDOMAIN : 0), 2)
  header.writeUInt16BE(1, 4)
  header.writeUInt16BE(isFound ? 1 : 0, 6)
  if (!isFound) return Buffer.concat([header, question])
  const record = Buffer.from([
    0xc0,
    HEADER,
    0,
    TYPE_A,
    0,
    1,
    0,
    0,
    0,
    TTL_SECONDS,
    0,
    4,
    ...address.split('.').map(Number),
  ])
  return Buffer.concat([header, question, record])
}

/** Runs a DNS server for the programs on this host. */
export async function serveNames(addressOf: (name: string) => string | undefined): Promise<void> {
  const socket = createSocket('udp4')
  socket.on('message', (query, { port, address }) => socket.send(answerTo(query, addressOf), port, address))
  socket.bind(53, '127.0.0.1')
  await once(socket, 'listening')
}
