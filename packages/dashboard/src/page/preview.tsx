import type { ContentEntry } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { bytes } from '../format.ts'
import { fileUrl, ipfsPath } from './content-path.ts'
import { ErrorMessage } from './error-message.tsx'
import { useOnce } from './once.ts'
import { IMAGE_BYTES_MAX, PREVIEW_BYTES, previewKindOf } from './preview-kind.ts'
import { server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.content

async function startOf(path: string, signal: AbortSignal): Promise<Uint8Array> {
  const chunks = await Array.fromAsync(server.cat(path, { length: PREVIEW_BYTES, signal }))
  return Uint8Array.from(chunks.flatMap((chunk) => [...chunk]))
}

/**
 * Shows a raster image, or the start of a text. The content is untrusted, so HTML and SVG appear as their source. The
 * peer sends every file as `application/octet-stream`, which browsers never render as SVG.
 */
export const Preview = ({ path, file: { name, size } }: { path: readonly string[]; file: ContentEntry }) => {
  const key = ipfsPath(path)
  const { value, error } = useOnce(async (signal) => previewKindOf(await startOf(key, signal), size), key)
  const [isBroken, setBroken] = useState(false)
  if (error !== undefined) return <ErrorMessage summary={t.previewFailed} error={error} />
  switch (value?.kind) {
    case undefined:
      return <small>{texts.loading}</small>
    case 'binary':
      return <small>{t.noPreview}</small>
    case 'large-image':
      return <small>{t.largeImage(bytes(IMAGE_BYTES_MAX))}</small>
    case 'image':
      if (isBroken) return <small>{t.brokenImage}</small>
      return <img src={fileUrl(path)} alt={name} onError={() => setBroken(true)} />
    case 'text':
      if (value.text === '') return <small>{t.emptyFile}</small>
      return (
        <>
          {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it. */}
          <pre tabIndex={0}>{value.text}</pre>
          {value.isTruncated && <small>{t.textTruncated(bytes(PREVIEW_BYTES))}</small>}
        </>
      )
  }
}
