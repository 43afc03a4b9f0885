import { multiaddr } from '@multiformats/multiaddr'
import * as z from 'zod'
import { addressTypoHint } from '../address-text.ts'
import { errorText } from '../errors.ts'
import { refuseValue } from './keys.ts'

/**
 * Canonicalizes a multiaddress typed by a user. Surrounding spaces are ignored, because users write `A, B` in
 * environment variables.
 */
export const normalizeMultiaddr = (written: string): string => {
  const text = written.trim()
  if (text === '') throw new Error('a multiaddress is missing')
  if (!text.startsWith('/')) throw new Error(addressTypoHint(text, 'a multiaddress must start with /'))
  // In a unix address, everything after `/unix` is the path. The library would parse it as further protocols.
  if (/^\/unix\/./.test(text)) return text
  try {
    return multiaddr(text).toString()
  } catch (err) {
    throw new Error(addressTypoHint(text, errorText(err)), { cause: err })
  }
}

const asMultiaddr = (text: string, ctx: z.core.ParsePayload): string => {
  try {
    return normalizeMultiaddr(text)
  } catch (err) {
    return refuseValue(ctx, `invalid multiaddress: ${errorText(err)}`)
  }
}

/** A multiaddress in its canonical text (`/ipfs/ID` becomes `/p2p/ID`). */
export const multiaddress = z.codec(z.string(), z.string(), { decode: asMultiaddr, encode: (text) => text })

const oneOrMany = z.union([z.string(), z.array(z.string())], { error: 'expected a string or a list of strings' })

/**
 * A string or a list of strings, as in Go. An empty string means an empty list, and a one-item list is written as a
 * string.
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
/** Listen addresses of an HTTP API. As in Go, a trailing `/http` has no effect. */
export const httpAddresses = strings((text, ctx) => {
  const written = asMultiaddr(text, ctx)
  if (ctx.issues.length > 0) return written
  const address = written.replace(/^(\/(?!unix\/).*\/tcp\/\d+)\/http$/, '$1')
  if (HTTP_ADDRESS.test(address)) return address
  return refuseValue(ctx, addressTypoHint(address, 'expected /ip4, /ip6 or /dns followed by /tcp, or /unix'))
})
