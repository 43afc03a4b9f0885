import { errorText } from '@cluster/interface'
import { refuseValue } from '@cluster/interface/settings'
import * as z from 'zod'

const SECRET_BYTES = 32

/** Parses a secret of 64 hexadecimal digits. Errors never contain the secret, since they are logged. */
export const parseSecret = (written: string): Uint8Array<ArrayBuffer> | undefined => {
  const text = written.trim()
  if (text === '') return undefined
  const wrong = /[^0-9a-f]/i.exec(text)
  if (wrong !== null)
    throw new Error(
      `input secret has a non-hexadecimal character at position ${wrong.index + 1}: expected 64 digits from 0-9 and a-f`,
    )
  if (text.length % 2 === 1) throw new Error('input secret has an odd number of hexadecimal digits')
  if (text.length !== SECRET_BYTES * 2) {
    throw new Error(`input secret is ${text.length / 2} bytes, cluster secret should be ${SECRET_BYTES}`)
  }
  return Uint8Array.fromHex(text)
}

/** The schema of the cluster secret: 64 hexadecimal digits, or an empty string for an open network. */
export const clusterSecret = z.codec(z.string(), z.union([z.instanceof(Uint8Array), z.undefined()]), {
  decode: (text, ctx) => {
    try {
      return parseSecret(text)
    } catch (err) {
      return refuseValue(ctx, errorText(err))
    }
  },
  encode: (bytes) => bytes?.toHex() ?? '',
})
