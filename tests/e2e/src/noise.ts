import { createCipheriv, hash } from 'node:crypto'

/** Returns a source of incompressible bytes that depend only on the seed. */
export function noise(seed: string): (length: number) => Buffer<ArrayBuffer> {
  const cipher = createCipheriv('aes-256-ctr', hash('sha256', seed, 'buffer'), Buffer.alloc(16))
  return (length) => Buffer.from(cipher.update(Buffer.alloc(length)))
}
