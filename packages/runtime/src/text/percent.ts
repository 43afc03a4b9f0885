import { encodeFileName } from '@cluster/interface'

const lossy = (bytes: Uint8Array): string => new TextDecoder().decode(bytes)

/**
 * Decodes percent escapes. Invalid UTF-8 is left to `decodeInvalid`, and by default becomes U+FFFD. Returns undefined
 * for an incomplete escape.
 */
export const decodePercent = (text: string, decodeInvalid = lossy): string | undefined => {
  if (!text.includes('%')) return text
  try {
    return decodeURIComponent(text)
  } catch {
    if (/%(?![0-9a-fA-F]{2})/.test(text)) return undefined
    const bytes = encodeFileName(text)
    const out: number[] = []
    for (let i = 0; i < bytes.length; i++) {
      const byte = bytes[i] ?? 0
      if (byte !== 0x25) out.push(byte)
      else {
        out.push(Number.parseInt(String.fromCharCode(bytes[i + 1] ?? 0, bytes[i + 2] ?? 0), 16))
        i += 2
      }
    }
    return decodeInvalid(Uint8Array.from(out))
  }
}
