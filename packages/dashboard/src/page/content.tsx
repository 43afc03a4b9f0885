import type { ContentEntry } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { bytes, short } from '../format.ts'
import { Empty, Icon, Panel } from './components.tsx'
import { archiveUrl, fileUrl, ipfsPath, isPathSegment } from './content-path.ts'
import { ErrorMessage } from './error-message.tsx'
import { useOnce } from './once.ts'
import { Preview } from './preview.tsx'
import { SearchField } from './search-field.tsx'
import { longRunningClient } from './server.ts'
import type { Shared } from './sharing/create.ts'
import { mayShare, ShareDialog } from './sharing/share-dialog.tsx'
import { shareTexts } from './sharing/texts.ts'
import { texts } from './texts.ts'

const t = texts.content
/** A directory may have a million entries. */
const PAGE = 500
/** A longer directory gets a search field. */
const SEARCHABLE = 20

interface View {
  readonly search: string
  readonly skip: number
}

const START: View = { search: '', skip: 0 }

/** One page of the entries of a directory, or the file itself. */
async function listingOf(path: string, { search, skip }: View, signal: AbortSignal) {
  const entries: ContentEntry[] = []
  let seen = 0
  for await (const entry of longRunningClient.folder(path, { signal, ...(search !== '' && { search }) })) {
    if (entries.length === PAGE) return { entries, hasMore: true }
    if (seen++ >= skip) entries.push(entry)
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

const Entry = ({
  entry,
  path,
  onOpen,
  onShare,
}: Place & { entry: ContentEntry; onShare: (() => void) | undefined }) => {
  const { name, size, isFolder } = entry
  const [isPreviewed, setPreviewed] = useState(false)
  const sizeText = <time>{bytes(size)}</time>
  const share = onShare && (
    <button
      type="button"
      class="plain"
      aria-label={shareTexts.shareOne(name)}
      title={shareTexts.shareOne(name)}
      onClick={onShare}
    >
      <Icon name="link" />
    </button>
  )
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
        {share}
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
        {share}
      </li>
      {isPreviewed && (
        <li class="preview">
          <Preview path={path} file={entry} />
        </li>
      )}
    </>
  )
}

const Pager = (props: { view: View; count: number; hasMore: boolean; onView: (view: View) => void }) => {
  const { view, count, hasMore, onView } = props
  const turn = (by: number) => () => onView({ ...view, skip: view.skip + by })
  return (
    <div class="actions pager">
      <small role="status">{t.range(view.skip + 1, view.skip + count)}</small>
      <button type="button" class="button" disabled={view.skip === 0} onClick={turn(-PAGE)}>
        {t.previous}
      </button>
      <button type="button" class="button" disabled={!hasMore} onClick={turn(PAGE)}>
        {t.next}
      </button>
    </div>
  )
}

/** Keeps the search and the page of the open directory. Another directory starts afresh. */
function useListing(path: string) {
  const [chosen, setChosen] = useState({ path: '', ...START })
  const isChosen = chosen.path === path
  const view: View = isChosen ? chosen : START
  const { value: listing, error } = useOnce(
    (signal) => listingOf(path, view, signal),
    `${view.skip} ${path}//${view.search}`,
  )
  const isSearchable = isChosen || (listing?.entries.length ?? 0) > SEARCHABLE
  return { listing, error, view, isSearchable, setView: (next: View) => setChosen({ ...next, path }) }
}

/**
 * A file browser for a pin's content, with previews, download links and sharing. `name` is that of its downloads, and
 * `account` its owner, if that is not the viewer. With `place`, the caller keeps the path.
 */
export const Content = ({
  cid,
  name,
  account,
  place,
}: {
  cid: string
  name: string
  account?: string
  place?: Place
}) => {
  const own = useState<readonly string[]>([cid])
  const [path, setPath] = place ? [place.path, place.onOpen] : own
  const { listing, error, view, isSearchable, setView } = useListing(ipfsPath(path))
  const [shared, setShared] = useState<Shared | undefined>(undefined)
  const isFile = listing?.entries.length === 1 && listing.entries[0]?.cid === cid
  const share = (entry: ContentEntry) => () =>
    setShared({
      cid: entry.cid,
      name: entry.name,
      isFolder: entry.isFolder,
      account,
      within: [name, ...path.slice(1), entry.name],
    })
  const download = (listing !== undefined || isSearchable) && !isFile && (
    <a class="button" href={archiveUrl(path, name)} download="">
      <Icon name="download" />
      {t.archive}
    </a>
  )
  return (
    <Panel title={t.title} more={download}>
      {path.length > 1 && <Breadcrumbs path={path} onOpen={setPath} root={name || short(cid)} />}
      {isSearchable && (
        <div class="toolbar find">
          <SearchField
            key={ipfsPath(path)}
            value={view.search}
            name={t.find}
            hint={t.find}
            onSearch={(search) => setView({ search, skip: 0 })}
          />
          {listing !== undefined && (view.skip > 0 || listing.hasMore) && (
            <Pager view={view} count={listing.entries.length} hasMore={listing.hasMore} onView={setView} />
          )}
        </div>
      )}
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
              onShare={isFile || !mayShare() ? undefined : share(entry)}
            />
          ))}
          {listing.entries.length === 0 && <li>{view.search === '' ? t.empty : t.noMatch}</li>}
          {listing.hasMore && <li>{t.more}</li>}
        </ul>
      )}
      {shared && <ShareDialog content={shared} onClose={() => setShared(undefined)} />}
    </Panel>
  )
}
