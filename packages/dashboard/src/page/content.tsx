import { type ContentEntry, errorText } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { bytes } from './format.ts'
import { useOnce } from './once.ts'
import { Empty, Icon, Panel } from './parts.tsx'
import { API, server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.content
/** A folder may have a million files. */
const SHOWN = 500

/** Where a file can be had from this peer. */
export const fileUrl = (path: readonly string[]): string =>
  new URL(`content/ipfs/${path.map(encodeURIComponent).join('/')}`, API).href

/** The entries of a folder, or the file itself. */
async function listingOf(path: string, signal: AbortSignal) {
  const entries: ContentEntry[] = []
  for await (const entry of server.folder(path, { signal })) {
    if (entries.length === SHOWN) return { entries, hasMore: true }
    entries.push(entry)
  }
  return { entries, hasMore: false }
}

/** The content of a pin: folders to look into, and files to save. */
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
        <Empty>{error === undefined ? texts.loading : t.failed(errorText(error))}</Empty>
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
          {listing.hasMore && <li>{t.more(SHOWN)}</li>}
        </ul>
      )}
    </Panel>
  )
}
