import { setImmediate } from 'node:timers/promises'
import { SeededRandom } from '@cluster/testkit'
import type { ConnectionProtector, MessageStream } from '@libp2p/interface'
import { preSharedKey } from '@libp2p/pnet'
import { multiaddrConnectionPair, streamPair } from '@libp2p/utils'
import { describe, expect, it } from 'vitest'
import { batchedWrites } from '../src/batched-connection.ts'
import { fingerprintIn, fingerprintNonce, secretFingerprint } from '../src/fingerprint-nonce.ts'
import { privateNetwork } from '../src/private-network.ts'
import { loadSodium, nativeXsalsa20, portableXsalsa20 } from '../src/xsalsa20.ts'
import { vectors } from './vectors.ts'

const SECRET = Buffer.from('ab'.repeat(32), 'hex')
const random = new SeededRandom(1)

const ours = (): ConnectionProtector => privateNetwork(SECRET)()
const theirs = (): ConnectionProtector => {
  const psk = Buffer.from(`/key/swarm/psk/1.0.0/\n/base16/\n${SECRET.toString('hex')}`)
  return preSharedKey({ psk })()
}

/** Collects all data until the other end closes. */
const received = (stream: MessageStream): Promise<Buffer> =>
  new Promise((resolve, reject) => {
    const parts: Uint8Array[] = []
    stream.addEventListener('message', ({ data }) => void parts.push(Buffer.from(data.subarray())))
    stream.addEventListener('close', ({ error }) => (error ? reject(error) : resolve(Buffer.concat(parts))))
  })

it('outside a private network, writes are coalesced and otherwise unchanged', async () => {
  const [a, b] = multiaddrConnectionPair()
  const pieces: number[][] = []
  b.addEventListener('message', ({ data }) => void pieces.push([...data.subarray()]))
  const sender = await batchedWrites()().protect(a)
  for (const byte of [1, 2, 3]) sender.send(Uint8Array.of(byte))
  await sender.close()
  expect(pieces).toEqual([[1, 2, 3]])
})

describe('a private network', () => {
  it.each([
    ['ours', 'ours', ours, ours],
    ['ours', '@libp2p/pnet', ours, theirs],
    ['@libp2p/pnet', 'ours', theirs, ours],
  ])('from %s to %s all data arrives intact, in chunks of any size', async (_from, _to, from, to) => {
    const [a, b] = multiaddrConnectionPair()
    const [sender, receiver] = await Promise.all([from().protect(a), to().protect(b)])
    const arrived = received(receiver)
    const sent = [1, 63, 64, 65, 300, 4_096, 70_000, 2].map((size) => Buffer.from(random.bytes(size)))
    const copies = sent.map((piece) => Buffer.from(piece))
    for (const piece of sent) sender.send(piece)
    await sender.close()
    expect((await arrived).equals(Buffer.concat(copies))).toBe(true)
    // The sender's buffers must be unchanged, since it may send them again.
    expect(sent).toEqual(copies)
  })

  it('coalesces the writes of one event-loop iteration', async () => {
    const [a, b] = multiaddrConnectionPair()
    const pieces: number[] = []
    b.addEventListener('message', ({ data }) => void pieces.push(data.byteLength))
    b.send(new Uint8Array(24))
    const sender = await ours().protect(a)
    for (let i = 0; i < 50; i++) sender.send(new Uint8Array(10))
    await sender.close()
    expect(pieces).toEqual([24, 500])
  })

  it('applies backpressure while the connection is full', async () => {
    const [a, b] = multiaddrConnectionPair({ capacity: 5 })
    const [sender, receiver] = await Promise.all([ours().protect(a), ours().protect(b)])
    const arrived = received(receiver)
    const piece = new Uint8Array(50_000)
    let sent = 0
    while (sender.send(piece) && sent < 100) sent++
    expect(sent).toBeLessThan(100)
    await sender.close()
    expect((await arrived).length).toBe((sent + 1) * piece.length)
  })

  describe('after half a megabyte', () => {
    /** Creates a receiver that gets 768 KiB in one event-loop iteration. */
    const flooded = async () => {
      const [a, b] = multiaddrConnectionPair()
      const [, receiver] = await Promise.all([ours().protect(a), ours().protect(b)])
      let size = 0
      receiver.addEventListener('message', ({ data }) => {
        size += data.byteLength
      })
      for (let n = 0; n < 12; n++) {
        b.push(new Uint8Array(2 ** 16))
        // Add a dummy listener, which makes libp2p deliver the pushed bytes immediately. Otherwise it would deliver
        // them from a timer, in the next event-loop iteration.
        b.addEventListener('message', () => {})
        await Promise.resolve()
      }
      return { receiver, kibibytes: () => size / 1024 }
    }

    it('reads the rest in the next event-loop iteration', async () => {
      const { kibibytes } = await flooded()
      expect(kibibytes()).toBe(512)
      await setImmediate()
      expect(kibibytes()).toBe(768)
    })

    it('stays paused if its reader has paused it in the meantime', async () => {
      const { receiver, kibibytes } = await flooded()
      receiver.pause()
      await setImmediate()
      expect(receiver.readBufferLength).toBe(0)
      receiver.resume()
      expect(kibibytes()).toBe(768)
    })

    it('can be aborted before the next iteration', async () => {
      const { receiver, kibibytes } = await flooded()
      receiver.abort(new Error('aborted by the test'))
      await setImmediate()
      expect(kibibytes()).toBe(512)
    })
  })

  it('distinguishes a close from a reset', async () => {
    const [a, b] = multiaddrConnectionPair()
    const [left, right] = await Promise.all([ours().protect(a), ours().protect(b)])
    const ended = received(right)
    left.abort(new Error('aborted by the test'))
    await expect(ended).rejects.toThrow()
  })

  it('immediately rejects a TypeScript peer with another secret, on both sides, with both fingerprints', async () => {
    const [a, b] = multiaddrConnectionPair()
    const other = Buffer.alloc(32, 1)
    const mismatches: string[] = []
    const guarded = privateNetwork(other, { onStranger: (_, { message }) => void mismatches.push(message) })
    const [left, right] = await Promise.allSettled([ours().protect(a), guarded().protect(b)])
    const [print, otherPrint] = [SECRET, other].map(secretFingerprint)
    const refused = { status: 'rejected', reason: { code: 'SECRET_MISMATCH' } }
    expect(left).toMatchObject({ ...refused, reason: { data: { ours: print, theirs: otherPrint } } })
    expect(right).toMatchObject({ ...refused, reason: { data: { ours: otherPrint, theirs: print } } })
    expect(mismatches).toEqual([`the secrets differ: ours is ${otherPrint}, theirs is ${print}`])
  })

  it('rejects a stream instead of a connection', async () => {
    const [stream] = await streamPair()
    await expect(ours().protect(stream)).rejects.toThrow('only a connection')
  })

  it.each(vectors('secret-pnet', 'pnet'))('$name: sends what Go sent', async ({ hex, value }) => {
    const field = (name: string) => Buffer.from(value[name]?.hex ?? '', 'hex')
    const [a, b] = multiaddrConnectionPair()
    const wire = received(b)
    b.send(new Uint8Array(24))
    const sender = await privateNetwork(field('psk'), { nonceOf: () => field('nonce') })().protect(a)
    sender.send(field('plaintext'))
    await sender.close()
    expect((await wire).toString('hex')).toBe(hex)
  })
})

describe('a nonce', () => {
  it('carries the fingerprint and is different each time', () => {
    const nonces = Array.from({ length: 100 }, () => fingerprintNonce('a1b2c3d4'))
    for (const nonce of nonces) {
      expect(nonce).toHaveLength(24)
      expect(fingerprintIn(nonce)).toBe('a1b2c3d4')
    }
    const randomNonce = nonces.map((nonce) => Buffer.from(nonce).toString('hex', 0, 12))
    expect(new Set(randomNonce).size).toBe(nonces.length)
  })

  it('has no fingerprint if it comes from another implementation or was modified', () => {
    for (let i = 0; i < 100; i++) expect(fingerprintIn(random.bytes(24))).toBeUndefined()
    const nonce = fingerprintNonce('a1b2c3d4')
    for (let at = 0; at < nonce.length; at++) {
      const changed = Uint8Array.from(nonce)
      changed[at] = (changed[at] ?? 0) ^ 1
      expect(fingerprintIn(changed)).toBeUndefined()
    }
  })
})

it('the native and the portable cipher produce the same output', () => {
  const sodium = loadSodium()
  if (sodium === undefined) throw new Error('this machine has no binary of sodium-native')
  const nonce = random.bytes(24)
  const [native, portable] = [nativeXsalsa20(sodium, nonce, SECRET), portableXsalsa20(nonce, SECRET)]
  for (const size of [1, 63, 64, 65, 0, 127, 70_000, 3]) {
    const text = random.bytes(size)
    const [one, other] = [new Uint8Array(size), new Uint8Array(size)]
    native(one, text)
    portable(other, text)
    expect(Buffer.from(one).equals(other)).toBe(true)
    // Encrypt in place, with the same buffer as input and output.
    native(one, one)
    portable(other, other)
    expect(Buffer.from(one).equals(other)).toBe(true)
  }
})
