import { once } from 'node:events'
import { connect } from 'node:net'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { expect, it, onTestFinished } from 'vitest'
import { createHost, type JoinCall, type JoinRequest, joinClient } from '../src/index.ts'
import { SECRET } from './hosts.ts'

const KNOWN = '0123456789abcdef'
const OTHER = '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'

async function start() {
  const requests: JoinRequest[] = []
  const joins = {
    has: (id: string) => id === KNOWN,
    async answer(request: JoinRequest) {
      requests.push(request)
      return Buffer.from('welcome')
    },
  }
  const config = { secret: SECRET, listen: ['/ip4/127.0.0.1/tcp/0'] }
  const host = await createHost({ privateKey: await generateKeyPair('Ed25519'), joins }, config)
  await host.start()
  onTestFinished(() => host.stop())
  const opened: unknown[] = []
  host.addEventListener('connection:open', (event) => opened.push(event))
  const address = String(host.getMultiaddrs()[0]).replace(/\/p2p.*/, '')
  const key = await generateKeyPair('Ed25519')
  const client = await joinClient(key)
  const call = async (more: Partial<JoinCall> = {}) => {
    const message = Buffer.from('token')
    const reply = await client({ address, peer: `${host.peerId}`, invitation: KNOWN, message, ...more })
    return reply && Buffer.from(reply).toString()
  }
  /** Sends only the greeting, and resolves when the verdict has arrived. */
  const greet = async () => {
    const socket = connect(Number(address.split('/').at(-1)), '127.0.0.1')
    onTestFinished(() => void socket.destroy())
    const verdict = Promise.withResolvers<void>()
    socket.on('error', verdict.reject).on('data', () => socket.bytesRead > 24 && verdict.resolve())
    socket.write(Buffer.concat([Buffer.from('/cluster/join/1\n'), Buffer.from(KNOWN, 'hex')]))
    await verdict.promise
    return socket
  }
  return { requests, opened, call, greet, caller: peerIdFromPrivateKey(key).toString() }
}

it('a machine without the secret is authenticated and answered, but gets no libp2p connection', async () => {
  const { call, requests, opened, caller } = await start()
  expect(await call()).toBe('welcome')
  expect(requests.map(({ peer, message }) => [peer, Buffer.from(message).toString()])).toEqual([[caller, 'token']])
  expect(opened).toEqual([])
})

it('no request arrives for an unknown invitation, at the wrong peer, or if it is too large', async () => {
  const { call, requests } = await start()
  expect(await call({ invitation: 'f'.repeat(16) })).toBeUndefined()
  await expect(call({ peer: OTHER })).rejects.toThrow('peer ID mismatch')
  await expect(call({ message: new Uint8Array(9_000) })).rejects.toThrow()
  expect(requests).toEqual([])
})

it('a handshake that exceeds the size limit is cut off', async () => {
  const { greet } = await start()
  const socket = await greet()
  // The length prefix announces 65,535 bytes, so without the limit the server would wait for its timeout.
  socket.write(Buffer.alloc(9_000, 0xff))
  await expect(once(socket, 'close', { signal: AbortSignal.timeout(8_000) })).rejects.toThrow('ECONNRESET')
})

it('at most 32 exchanges run at a time', async () => {
  const { call, greet } = await start()
  const [first] = await Promise.all(Array.from({ length: 32 }, greet))
  await expect(call()).rejects.toThrow('busy')
  first?.destroy()
  await expect.poll(() => call(), { timeout: 8_000 }).toBe('welcome')
})
