import { errorText, goDuration, slipInAddress } from '@cluster/interface'
import { dialablePeerId } from '@cluster/peerstore'
import { multiaddr } from '@multiformats/multiaddr'
import { z } from 'zod'

/** Metadata of a key in the configuration. The writer, the display, `doctor` and the reference use it. */
export interface FieldMeta {
  /** What the key does, and what a larger or smaller value changes. */
  description?: string | undefined
  /** For a key of Go that has no effect here: what is used instead. */
  noEffect?: string | undefined
  /** Another key of the section, which must be changed together with this one. */
  tiedTo?: string | undefined
  /** For a key without effect: the value that `init` of earlier Go releases wrote. `doctor` does not warn about it. */
  formerInit?: string
  /** Not written to the file as long as it has its initial value. */
  hidden?: boolean
  /** Never displayed. */
  secret?: boolean
  /** An empty text means the default. */
  unsetByEmpty?: boolean
}

/** Adds a description to a key, for docs/reference/config.md and for editors. */
export const about = <S extends z.ZodType>(schema: S, ...sentences: readonly string[]): S =>
  schema.describe(sentences.join(' '))

/** Copies the description of a package's key to the service's own schema for that key. */
export const describedAs = <S extends z.ZodType>(key: z.ZodType, schema: S): S => about(schema, key.description ?? '')

/** The value of a package's key if it is missing. */
export const defaultOf = <S extends z.ZodType>(key: S): z.output<S> => key.parse(undefined)

/** Marks a key as one without effect. Its value is checked, and `doctor` gives a warning if it was changed. */
export const withoutEffect = <S extends z.ZodType>(schema: S, noEffect: string, tiedTo?: string): S =>
  schema.meta({ description: `No effect: ${noEffect}.`, noEffect, tiedTo })

const bad = (ctx: z.core.ParsePayload, message: string): never => {
  ctx.issues.push({ code: 'custom', input: ctx.value, message })
  return z.NEVER
}

export const durationAtLeast = (minMs: number, text: string) => goDuration.refine((ms) => ms >= minMs, { error: text })

/** Spaces around an address are ignored, because users write `A, B` in variables. */
export const parseMultiaddr = (written: string): string => {
  const text = written.trim()
  if (text === '') throw new Error('a multiaddress is missing')
  if (!text.startsWith('/')) throw new Error(slipInAddress(text, 'a multiaddress begins with /'))
  // In a unix address, everything after `/unix` is the path. The library would read further protocols in it.
  if (/^\/unix\/./.test(text)) return text
  try {
    return multiaddr(text).toString()
  } catch (err) {
    throw new Error(slipInAddress(text, errorText(err)), { cause: err })
  }
}

const asMultiaddr = (text: string, ctx: z.core.ParsePayload): string => {
  try {
    return parseMultiaddr(text)
  } catch (err) {
    return bad(ctx, `no multiaddress: ${errorText(err)}`)
  }
}

/** A multiaddress in its canonical text (`/ipfs/ID` becomes `/p2p/ID`). */
export const multiaddress = z.codec(z.string(), z.string(), { decode: asMultiaddr, encode: (text) => text })

const oneOrMany = z.union([z.string(), z.array(z.string())], { error: 'expected a text or a list of texts' })

/**
 * A text or a list of texts, as in Go. An empty text is the empty list, and a list with one item is written as a text.
 */
const strings = (item: (text: string, ctx: z.core.ParsePayload) => string) =>
  z.codec(oneOrMany, z.array(z.string()), {
    decode: (value, ctx) => {
      const list = typeof value === 'string' ? (value === '' ? [] : [value]) : value
      return list.map((text, index) => {
        const before = ctx.issues.length
        const parsed = item(text, ctx)
        if (ctx.issues.length > before && Array.isArray(value)) {
          for (const issue of ctx.issues.slice(before)) Object.assign(issue, { path: [index], input: text })
        }
        return parsed
      })
    },
    encode: (list) => (list.length === 1 && list[0] !== undefined ? list[0] : list),
  })

export const multiaddresses = strings(asMultiaddr)

const HTTP_ADDRESS = /^\/(?:unix\/.+|(?:ip[46]|dns[46]?)\/[^/]+\/tcp\/\d+)$/
/** Where an API can listen. */
export const httpAddresses = strings((text, ctx) => {
  const address = asMultiaddr(text, ctx)
  if (ctx.issues.length > 0 || HTTP_ADDRESS.test(address)) return address
  return bad(ctx, slipInAddress(address, 'neither /ip4, /ip6 or /dns with /tcp, nor /unix'))
})
export const multiaddressList = z.array(multiaddress)

/** Reads a peer id, or the peer id at the end of a multiaddress. */
export const parsePeerId = (written: string): string => {
  const text = written.trim()
  const id = text.startsWith('/')
    ? multiaddr(text)
        .getComponents()
        .findLast((component) => component.name === 'p2p')?.value
    : text
  if (id === undefined) throw new Error('the multiaddress has no /p2p/ID at its end')
  return dialablePeerId(id)
}

export const peerId = z.codec(z.string(), z.string(), {
  decode: (text, ctx) => {
    try {
      return parsePeerId(text)
    } catch {
      return bad(ctx, 'is neither a peer id (12D3KooW…, Qm…) nor a multiaddress that ends in /p2p/ID')
    }
  },
  encode: (id) => id,
})

const SECRET_BYTES = 32

/** The error says what is wrong, but never contains the secret. */
export const parseSecret = (written: string): Uint8Array<ArrayBuffer> | undefined => {
  const text = written.trim()
  if (text === '') return undefined
  const wrong = /[^0-9a-f]/i.exec(text)
  if (wrong !== null)
    throw new Error(
      `input secret has a character that is not hexadecimal, at ${wrong.index + 1}: 64 digits from 0 to 9 and a to f are needed`,
    )
  if (text.length % 2 === 1) throw new Error('input secret has an odd number of hexadecimal digits')
  if (text.length !== SECRET_BYTES * 2) {
    throw new Error(`input secret is ${text.length / 2} bytes, cluster secret should be ${SECRET_BYTES}`)
  }
  return Uint8Array.from(Buffer.from(text, 'hex'))
}

/** 64 hexadecimal digits. Empty for an open network. */
export const clusterSecret = z.codec(z.string(), z.union([z.instanceof(Uint8Array), z.undefined()]), {
  decode: (text, ctx) => {
    try {
      return parseSecret(text)
    } catch (err) {
      return bad(ctx, errorText(err))
    }
  },
  encode: (bytes) => (bytes === undefined ? '' : Buffer.from(bytes).toString('hex')),
})

/** For keys in which 0 means the default, as in Go. */
export const orDefault = (value: number) =>
  z.codec(z.int(), z.int(), { decode: (n) => (n === 0 ? value : n), encode: (n) => n })

export const positiveInt = z.int().positive()
export const wholeNumber = z.int().nonnegative()
export const text = z.string()
