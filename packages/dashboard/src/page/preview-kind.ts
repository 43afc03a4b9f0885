/** The number of bytes that are read to recognize a file, and the most text that is shown. */
export const PREVIEW_BYTES = 64_000
/** An image has to be loaded whole. */
export const IMAGE_BYTES_MAX = 20_000_000

/** The signatures of PNG, JPEG, GIF, WebP and AVIF. SVG is missing on purpose: it is a document, and can have scripts. */
const RASTER_IMAGE = /^(\x89PNG\r\n|\xff\xd8\xff|GIF8[79]a|RIFF.{4}WEBP|.{4}ftypavi[fs])/s

export type PreviewKind =
  | { readonly kind: 'image' | 'large-image' | 'binary' }
  | { readonly kind: 'text'; readonly text: string; readonly isTruncated: boolean }

/** Decides how to show a file of `size` bytes from its first bytes. Its name is no evidence of what it is. */
export function previewKindOf(start: Uint8Array, size: bigint): PreviewKind {
  if (RASTER_IMAGE.test(String.fromCharCode(...start.subarray(0, 12))))
    return { kind: size > IMAGE_BYTES_MAX ? 'large-image' : 'image' }
  const shown = start.subarray(0, PREVIEW_BYTES)
  if (shown.includes(0)) return { kind: 'binary' }
  const isTruncated = size > shown.length
  try {
    // As a stream, the decoder accepts a last character that was cut in two.
    const text = new TextDecoder('utf-8', { fatal: true }).decode(shown, { stream: isTruncated })
    return { kind: 'text', text: text.replaceAll('\r\n', '\n'), isTruncated }
  } catch {
    return { kind: 'binary' }
  }
}
