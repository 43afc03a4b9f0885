import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:net'
import { eventually } from '@cluster/testkit'
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import type { SignedMessage } from '@libp2p/gossipsub'
import { RPC } from '@libp2p/gossipsub/message'
import { peerIdFromString } from '@libp2p/peer-id'
import { base58btc } from 'multiformats/bases/base58'
import { describe, expect, it } from 'vitest'
import { gossipOptions } from '../src/gossip.ts'
import { defaultPubSubConfig } from '../src/index.ts'
import { startPeer } from './hosts.ts'
import { vectors } from './vectors.ts'

const bytes = (field: { hex: string } | undefined): Uint8Array => new Uint8Array(Buffer.from(field?.hex ?? '', 'hex'))

/**
 * gossipsub's function for validating incoming messages. It is imported by file path, because the package does not
 * export it.
 */
const { validateToRawMessage } = await import(
  new URL('utils/buildRawMessage.js', import.meta.resolve('@libp2p/gossipsub')).href
)
const isSigned = (message: RPC.Message): Promise<unknown> => validateToRawMessage('StrictSign', message)

it('gossipsub has the parameters of Go peers', () => {
  expect(gossipOptions(defaultPubSubConfig)).toMatchObject({
    D: 24,
    Dlo: 20,
    Dhi: 48,
    Dscore: 16,
    Dout: 8,
    Dlazy: 24,

    heartbeatInterval: 10_000,
    mcacheLength: 6,
    mcacheGossip: 2,
    seenTTL: 1_800_000,
    floodPublish: false,
    doPX: true,
  })
})

describe('message ids of Go peers', () => {
  const messages = vectors('pubsub', 'pubsub').filter(({ value }) => value.messageId !== undefined)
  it.each(messages)('$name', async ({ value }) => {
    const message: Pick<SignedMessage, 'type' | 'from' | 'sequenceNumber'> = {
      type: 'signed',
      from: peerIdFromString(value.from?.peer ?? ''),
      sequenceNumber: Buffer.from(bytes(value.seqno)).readBigUInt64BE(),
    }
    // The cast is safe, because the omitted fields of the message do not affect its id.
    const id = await gossipOptions(defaultPubSubConfig).msgIdFn?.(message as SignedMessage)
    expect(Buffer.from(id ?? [])).toEqual(Buffer.from(bytes(value.messageId)))
  })
})

describe('messages of Go peers over pubsub', () => {
  const messages = vectors('pubsub', 'pubsub').filter(({ value }) => value.messageId !== undefined)
  it.each(messages)('$name decodes and encodes as in Go', async ({ hex, value }) => {
    const message = RPC.Message.decode(bytes({ hex }))
    const field = (name: string) => Buffer.from(bytes(value[name]))
    const [from, data, seqno] = [field('from'), field('data'), field('seqno')]
    const topic = String(value.topic)
    const signature = field('signature')
    const read = Object.entries(message).map(([name, found]) => [
      name,
      found instanceof Uint8Array ? Buffer.from(found) : found,
    ])
    expect(Object.fromEntries(read)).toEqual({ from, data, seqno, topic, signature })
    expect(await isSigned(message)).toMatchObject({ valid: true })

    const key = await generateKeyPairFromSeed('Ed25519', field('privateKeySeed'))
    const unsigned = RPC.Message.encode({ from, data, seqno, topic })
    const toSign = Buffer.concat([Buffer.from('libp2p-pubsub:'), unsigned])
    expect(toSign).toEqual(field('signedBytes'))
    const signed = { from, data, seqno, topic, signature: await key.sign(toSign) }
    expect(Buffer.from(RPC.Message.encode(signed)).toString('hex')).toBe(hex)
  })

  it('a tampered message fails signature verification', async () => {
    const message = RPC.Message.decode(bytes(messages[0]))
    expect(await isSigned({ ...message, data: Uint8Array.of(1) })).toMatchObject({ valid: false })
  })

  // Go peers in crdt mode use topics that are derived from the cluster name. TypeScript peers never subscribe to these
  // topics and only need to recognize them.
  const topics = vectors('pubsub', 'pubsub').filter(({ value }) => value.clusterName !== undefined)
  it.each(topics)('$name is the base58 of the MD5 of its name', ({ hex, value }) => {
    const md5 = createHash('md5').update(String(value.clusterName)).digest('hex')
    const prefix = 'd50110'
    expect(hex).toBe(prefix + md5)
    expect(base58btc.baseEncode(bytes({ hex }))).toBe(value.topic)
    expect(Buffer.from(base58btc.baseDecode(String(value.topic))).toString('hex')).toBe(hex)
  })
})

describe("Go's private network traffic", () => {
  /** The size of the host's first response: a nonce, then the `/multistream/1.0.0` and `/noise` messages. */
  const ANSWER_BYTES = 24 + 20 + 8

  /** Replays the bytes that Go sent. Returns true if the host responds, false if it closes the connection. */
  const isAnswered = async (sent: Uint8Array, secret: Uint8Array): Promise<boolean> => {
    await using peer = await startPeer({ secret })
    const port = Number(/\/tcp\/(\d+)/.exec(peer.addresses()[0] ?? '')?.[1])
    const socket = connect(port, '127.0.0.1')
    let received = 0
    socket.on('data', (chunk) => {
      received += chunk.length
    })
    socket.on('error', () => {})
    await once(socket, 'connect')
    socket.write(sent)
    await eventually(() => received >= ANSWER_BYTES || socket.closed)
    socket.destroy()
    return received >= ANSWER_BYTES
  }

  it.each(vectors('secret-pnet', 'pnet'))('$name is accepted only with its own secret', async ({ hex, value }) => {
    const sent = bytes({ hex })
    const secret = bytes(value.psk)
    expect(await isAnswered(sent, secret)).toBe(true)
    expect(
      await isAnswered(
        sent,
        secret.map((byte) => byte ^ 1),
      ),
    ).toBe(false)
  })
})

describe('the identify response of a Go peer', () => {
  it('is decoded', async () => {
    const [vector] = vectors('identify', 'identify')
    // Import the `Identify` codec by file path, because the package does not export it.
    const { Identify } = await import(new URL('pb/message.js', import.meta.resolve('@libp2p/identify')).href)
    const prefix = 2
    const message = Identify.decode(bytes({ hex: vector?.hex ?? '' }).subarray(prefix))
    const hex = (value: Uint8Array) => ({ hex: Buffer.from(value).toString('hex') })
    expect({
      ...message,
      publicKey: hex(message.publicKey),
      listenAddrs: message.listenAddrs.map(hex),
      observedAddr: hex(message.observedAddr),
      signedPeerRecord: hex(message.signedPeerRecord),
    }).toEqual(vector?.value)
  })
})
