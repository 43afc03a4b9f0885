import type { ContentEntry } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { Empty, Icon, Panel } from './components.tsx'
import { ErrorMessage } from './error-message.tsx'
import { bytes } from './format.ts'
import { useOnce } from './once.ts'
import { API, server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.content
/** Maximum entries listed, since a directory may have a million files. */
const MAX_LISTED = 500

/** The URL for downloading a file from this peer. */
export const fileUrl = (path: readonly string[]): string =>
  new URL(`content/ipfs/${path.map(encodeURIComponent).join('/')}`, API).href

/** The entries of a directory, or the file itself. */
async function listingOf(path: string, signal: AbortSignal) {
  const entries: ContentEntry[] = []
  for await (const entry of server.folder(path, { signal })) {
    if (entries.length === MAX_LISTED) return { entries, hasMore: true }
    entries.push(entry)
  }
  return { entries, hasMore: false }
}

/** A file browser for a pin's content, with download links. */
export const Content = ({ cid, name }: { cid: string; name: string }) => {
  const [path, setPath] = useState<readonly string[]>([cid])
  const key = `/ipfs/${path.join('/')}`
  const { value: listing, error } = useOnce((signal) => listingOf(key, signal), key)
  const isFile = listing?.entries.length === 1 && listing.entries[0]?.cid === cid
  return (
    <Panel
      title={path.length === 1 ? t.title : path.slice(1).join(' / ')}
      more={
        path.length > 1 && (
          <button type="button" class="button" onClick={() => setPath(path.slice(0, -1))}>
            <Icon name="back" />
            {t.up}
          </button>
        )
      }
    >
      {listing === undefined ? (
        error === undefined ? (
          <Empty>{texts.loading}</Empty>
        ) : (
          <ErrorMessage class="empty" summary={t.failed} error={error} />
        )
      ) : (
        <ul class="feed files">
          {listing.entries.map((entry) => {
            const own = isFile ? path : [...path, entry.name]
            const shown = (isFile && name) || entry.name
            return (
              <li key={entry.name}>
                <Icon name={entry.isFolder ? 'folder' : 'file'} />
                {entry.isFolder ? (
                  <button type="button" class="link-like" onClick={() => setPath(own)}>
                    {shown}
                  </button>
                ) : (
                  <a href={fileUrl(own)} download={shown}>
                    {shown}
                  </a>
                )}
                <time>{bytes(entry.size)}</time>
              </li>
            )
          })}
          {listing.entries.length === 0 && <li>{t.empty}</li>}
          {listing.hasMore && <li>{t.truncated(MAX_LISTED)}</li>}
        </ul>
      )}
    </Panel>
  )
}
