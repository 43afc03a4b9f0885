import { readFileSync } from 'node:fs'

/** One test vector recorded from a Go peer. Which fields are present depends on the protocol layer that it is from. */
export interface Vector {
  readonly name: string
  readonly hex: string
  readonly value: unknown
  readonly canonicalHex?: string
  readonly reject?: boolean
  readonly decodeOnly?: boolean
  readonly reencodes?: boolean
  readonly pinJson?: unknown
  readonly input?: unknown
  readonly pins?: readonly unknown[]
  readonly error?: string
}

export const vectors = (layer: string): readonly Vector[] =>
  // The cast is safe: the recordings are checked in, so their shape is known.
  JSON.parse(readFileSync(new URL(`golden/wire/${layer}.json`, import.meta.url), 'utf8')) as readonly Vector[]

export const fromHex = (hex: string): Uint8Array => new Uint8Array(Buffer.from(hex, 'hex'))
export const toHex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
