import type { Page } from 'playwright-core'

/** Builds a WebM video with one frame per second. The grey level in the corner of a frame is twice its number. */
export async function greyRampVideo(page: Page, seconds: number): Promise<Buffer> {
  // A lossy WebP image is a VP8 key frame, so the browser can serve as the encoder.
  const images = await page.evaluate<string[]>(`(() => {
    const canvas = Object.assign(document.createElement('canvas'), { width: ${SIDE}, height: ${SIDE} })
    const context = canvas.getContext('2d')
    const noise = context.createImageData(${SIDE}, ${SIDE})
    let state = 1
    noise.data.forEach((_, i) => (noise.data[i] = i % 4 === 3 ? 255 : (state = (state * 48271) % 2147483647) & 255))
    context.putImageData(noise, 0, 0)
    return Array.from({ length: ${seconds} }, (_, n) => {
      context.fillStyle = 'rgb(' + [2 * n, 2 * n, 2 * n] + ')'
      context.fillRect(0, 0, 64, 64)
      return canvas.toDataURL('image/webp', 0.95).split(',')[1]
    })
  })()`)
  return webmOf(images.map((image) => frameOf(Buffer.from(image, 'base64'))))
}

const SIDE = 480

function frameOf(webp: Buffer): Buffer {
  const at = webp.indexOf('VP8 ')
  return webp.subarray(at + 8, at + 8 + webp.readUInt32LE(at + 4))
}

/** An EBML element. Sizes and numbers have a fixed width, so that positions can be computed in advance. */
function element(id: string, ...parts: readonly (Buffer | string | number)[]): Buffer {
  const uint = (value: number) => Buffer.from(value.toString(16).padStart(8, '0'), 'hex')
  const body = Buffer.concat(parts.map((part) => (typeof part === 'number' ? uint(part) : Buffer.from(part))))
  return Buffer.concat([Buffer.from(id, 'hex'), uint(0x1000_0000 + body.length), body])
}

function webmOf(frames: readonly Buffer[]): Buffer {
  const duration = Buffer.alloc(8)
  duration.writeDoubleBE(frames.length * 1000)
  const info = element('1549a966', element('2ad7b1', 1_000_000), element('4489', duration))
  const size = element('e0', element('b0', SIDE), element('ba', SIDE))
  const track = element('ae', element('d7', 1), element('73c5', 1), element('83', 1), element('86', 'V_VP8'), size)
  const tracks = element('1654ae6b', track)
  const keyFrameOfTrack1 = Buffer.from([0x81, 0, 0, 0x80])
  const clusters = frames.map((frame, n) =>
    element('1f43b675', element('e7', n * 1000), element('a3', keyFrameOfTrack1, frame)),
  )
  const cuesFrom = (first: number) => {
    let next = first
    const points = clusters.map(({ length }, n) => {
      const position = element('b7', element('f7', 1), element('f1', next))
      next += length
      return element('bb', element('b3', n * 1000), position)
    })
    return element('1c53bb6b', ...points)
  }
  const cues = cuesFrom(info.length + tracks.length + cuesFrom(0).length)
  const header = element('1a45dfa3', element('4282', 'webm'), element('4287', 2), element('4285', 2))
  return Buffer.concat([header, element('18538067', info, tracks, cues, ...clusters)])
}
