import { type ContentEntry, errorText } from '@cluster/interface'
import { useEffect, useState } from 'preact/hooks'
import { bytes } from './format.ts'
import { Empty, Icon, Panel } from './parts.tsx'
import { API, needsLogin, server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.content
/** A folder may have a million files. */
const SHOWN = 500

/** Where a file can be had from this peer. */
export const fileUrl = (path: readonly string[]): string =>
  new URL(`content/ipfs/${path.map(encodeURIComponent).join('/')}`, API).href

interface Listing {
  readonly entries: readonly ContentEntry[]
  readonly hasMore: boolean
  readonly error?: unknown
}

/** The entries of a folder, or the file itself. Undefined while they are read. */
function useEntries(path: readonly string[]): Listing | undefined {
  const key = path.join('/')
  const [listing, setListing] = useState<Listing | undefined>(undefined)
  const isOut = needsLogin.value
  useEffect(() => {
    if (isOut) return
    const control = new AbortController()
    setListing(undefined)
    const read = async () => {
      const entries: ContentEntry[] = []
      for await (const entry of server.folder(`/ipfs/${key}`, { signal: control.signal })) {
        if (entries.length === SHOWN) return { entries, hasMore: true }
        entries.push(entry)
      }
      return { entries, hasMore: false }
    }
    read().then(setListing, (error: unknown) => {
      if (!control.signal.aborted) setListing({ entries: [], hasMore: false, error })
    })
    return () => control.abort()
  }, [key, isOut])
  return listing
}

/** The content of a pin: folders to look into, and files to save. */
export const Content = ({ cid, name }: { cid: string; name: string }) => {
  const [path, setPath] = useState<readonly string[]>([cid])
  const listing = useEntries(path)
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
        <Empty>{texts.loading}</Empty>
      ) : listing.error !== undefined ? (
        <Empty>{t.failed(errorText(listing.error))}</Empty>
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
