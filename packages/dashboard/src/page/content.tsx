import type { ContentEntry } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { bytes, short } from '../format.ts'
import { Empty, Icon, Panel } from './components.tsx'
import { archiveUrl, fileUrl, ipfsPath, isPathSegment } from './content-path.ts'
import { ErrorMessage } from './error-message.tsx'
import { useOnce } from './once.ts'
import { Preview } from './preview.tsx'
import { server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.content
/** Maximum entries listed, since a directory may have a million files. */
const MAX_LISTED = 500

/** The entries of a directory, or the file itself. */
async function listingOf(path: string, signal: AbortSignal) {
  const entries: ContentEntry[] = []
  for await (const entry of server.folder(path, { signal })) {
    if (entries.length === MAX_LISTED) return { entries, hasMore: true }
    entries.push(entry)
  }
  return { entries, hasMore: false }
}

interface Place {
  readonly path: readonly string[]
  readonly onOpen: (path: readonly string[]) => void
}

const Breadcrumbs = ({ path, onOpen, root }: Place & { root: string }) => (
  <nav class="breadcrumbs" aria-label={t.path}>
    <ol>
      {[root, ...path.slice(1)].map((name, i) => (
        <li key={i}>
          {i === path.length - 1 ? (
            <b aria-current="location">{name}</b>
          ) : (
            <button type="button" class="link-like" onClick={() => onOpen(path.slice(0, i + 1))}>
              {name}
            </button>
          )}
        </li>
      ))}
    </ol>
  </nav>
)

const Entry = ({ entry, path, onOpen }: Place & { entry: ContentEntry }) => {
  const { name, size, isFolder } = entry
  const [isPreviewed, setPreviewed] = useState(false)
  const sizeText = <time>{bytes(size)}</time>
  if (!path.every(isPathSegment))
    return (
      <li>
        <Icon name="alert" />
        <span>
          {name} <small>{t.invalidName}</small>
        </span>
        {sizeText}
      </li>
    )
  if (isFolder)
    return (
      <li>
        <Icon name="folder" />
        <button type="button" class="link-like" onClick={() => onOpen(path)}>
          {name}
        </button>
        {sizeText}
        <a class="plain" href={archiveUrl(path)} download="" aria-label={t.archiveOf(name)} title={t.archiveOf(name)}>
          <Icon name="download" />
        </a>
      </li>
    )
  return (
    <>
      <li>
        <Icon name="file" />
        <a href={fileUrl(path, name)} download={name}>
          {name}
        </a>
        {sizeText}
        <button
          type="button"
          class="plain"
          aria-label={t.preview(name)}
          title={t.preview(name)}
          aria-expanded={isPreviewed}
          onClick={() => setPreviewed(!isPreviewed)}
        >
          <Icon name="eye" />
        </button>
      </li>
      {isPreviewed && (
        <li class="preview">
          <Preview path={path} file={entry} />
        </li>
      )}
    </>
  )
}

/** A file browser for a pin's content, with previews and download links. With `place`, the caller keeps the path. */
export const Content = ({ cid, name, place }: { cid: string; name: string; place?: Place }) => {
  const own = useState<readonly string[]>([cid])
  const [path, setPath] = place ? [place.path, place.onOpen] : own
  const key = ipfsPath(path)
  const { value: listing, error } = useOnce((signal) => listingOf(key, signal), key)
  const isFile = listing?.entries.length === 1 && listing.entries[0]?.cid === cid
  const download = listing !== undefined && !isFile && (
    <a class="button" href={archiveUrl(path, name)} download="">
      <Icon name="download" />
      {t.archive}
    </a>
  )
  return (
    <Panel title={t.title} more={download}>
      {path.length > 1 && <Breadcrumbs path={path} onOpen={setPath} root={name || short(cid)} />}
      {listing === undefined ? (
        error === undefined ? (
          <Empty>{texts.loading}</Empty>
        ) : (
          <ErrorMessage class="empty" summary={t.failed} error={error} />
        )
      ) : (
        <ul class="feed files">
          {listing.entries.map((entry) => (
            <Entry
              key={entry.name}
              entry={isFile && name ? { ...entry, name } : entry}
              path={isFile ? path : [...path, entry.name]}
              onOpen={setPath}
            />
          ))}
          {listing.entries.length === 0 && <li>{t.empty}</li>}
          {listing.hasMore && <li>{t.truncated(MAX_LISTED)}</li>}
        </ul>
      )}
    </Panel>
  )
}
