import type { ListedObject } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { bytes, dateTime } from '../../format.ts'
import { Empty, Icon } from '../components.tsx'
import { fileUrl } from '../content-path.ts'
import { CopyButton } from '../controls.tsx'
import { Pending } from '../pending.tsx'
import { usePolled } from '../poll.ts'
import { to } from '../route.ts'
import { serverAs } from '../server.ts'
import { texts } from '../texts.ts'
import { bucketTexts as t } from './texts.ts'

const PAGE = 100
const POLL_MS = 5_000

interface Folder {
  readonly account: string
  readonly bucket: string
  /** Empty, or ends with a slash. */
  readonly prefix: string
}

const linkTo = ({ account, bucket }: Folder, prefix: string): string => to(['buckets', account, bucket], { prefix })

const Breadcrumbs = ({ folder }: { folder: Folder }) => {
  const names = folder.prefix.split('/').slice(0, -1)
  const prefixOf = (depth: number) => [...names.slice(0, depth), ''].join('/')
  return (
    <nav class="breadcrumbs" aria-label={t.path}>
      <ol>
        {[folder.bucket, ...names.map((name) => name || t.unnamed)].map((name, depth) => (
          <li key={depth}>
            {depth === names.length ? (
              <b aria-current="location">{name}</b>
            ) : (
              <a href={linkTo(folder, prefixOf(depth))}>{name}</a>
            )}
          </li>
        ))}
      </ol>
    </nav>
  )
}

/** A link cannot select an account, so the download goes by the CID. */
const ObjectRow = ({ object: { cid, size, modifiedAt }, name }: { object: ListedObject; name: string }) => (
  <li>
    <Icon name="file" />
    <span>
      <a href={fileUrl([cid], name)} download={name}>
        {name || t.unnamed}
      </a>
      <small>{dateTime(modifiedAt)}</small>
    </span>
    <time>{bytes(size)}</time>
    <CopyButton text={cid} name={texts.pin.copyCid} />
  </li>
)

/** One folder of a bucket, a page at a time. */
export const BucketPage = (folder: Folder) => {
  const { account, bucket, prefix } = folder
  /** Where each page after the first starts. */
  const [starts, setStarts] = useState<readonly string[]>([])
  const after = starts.at(-1)
  const { value: page, error } = usePolled(
    (signal) => serverAs(account).objects(bucket, { prefix, delimiter: '/', after, limit: PAGE, signal }),
    POLL_MS,
    after,
  )
  const next = page?.next
  // The empty object that stands for the folder itself is no entry of it.
  const objects = page?.items.filter(({ key, size }) => key !== prefix || size > 0) ?? []
  return (
    <>
      <a class="back" href={to(['buckets'])}>
        <Icon name="back" />
        {t.title}
      </a>
      <h1 class="what">{bucket}</h1>
      <div class="panel objects">
        <Breadcrumbs folder={folder} />
        {page === undefined && <Pending error={error} />}
        {page?.prefixes.length === 0 && objects.length === 0 && <Empty>{t.empty}</Empty>}
        <ul class="feed files">
          {page?.prefixes.map((each) => (
            <li key={each}>
              <Icon name="folder" />
              <a href={linkTo(folder, each)}>{each.slice(prefix.length, -1) || t.unnamed}</a>
            </li>
          ))}
          {objects.map((object) => (
            <ObjectRow key={object.key} object={object} name={object.key.slice(prefix.length)} />
          ))}
        </ul>
      </div>
      {(after !== undefined || next !== undefined) && (
        <div class="actions">
          <button
            type="button"
            class="button"
            disabled={after === undefined}
            onClick={() => setStarts(starts.slice(0, -1))}
          >
            {t.previous}
          </button>
          <button
            type="button"
            class="button"
            disabled={next === undefined}
            onClick={() => setStarts([...starts, next ?? ''])}
          >
            {t.next}
          </button>
        </div>
      )}
    </>
  )
}
