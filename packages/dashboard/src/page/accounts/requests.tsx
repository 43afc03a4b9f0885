import { type Account, cidIn, isCommonCid, REQUEST_STATUSES, type RequestQuery } from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { useEffect, useState } from 'preact/hooks'
import { number } from '../../format.ts'
import { Empty, Icon } from '../components.tsx'
import { Pending } from '../pending.tsx'
import { usePolled } from '../poll.ts'
import { go, route, to } from '../route.ts'
import { SearchField } from '../search-field.tsx'
import { texts } from '../texts.ts'
import { may } from '../viewer.ts'
import { CreateRequest, DownloadRequest, RemoveRequest } from './request-forms.tsx'
import { type RequestAction, RequestTable } from './request-table.tsx'
import { accountTexts } from './texts.ts'

const t = accountTexts.requests
const PAGE_SIZE = 25
/** Polls count towards the account's rate. */
const POLL_MS = 3_000
const SEARCH_POLL_MS = 15_000

/** A search scans the account's requests, unless it is for a CID. */
function queryIn(params: URLSearchParams): RequestQuery {
  const text = params.get('search')?.trim() ?? ''
  const status = REQUEST_STATUSES.find((each) => each === params.get('status'))
  const byStatus = status === undefined ? {} : { statuses: [status] }
  if (text === '') return byStatus
  const cid = cidIn(text)
  if (isCommonCid(cid)) return { ...byStatus, cids: [cid] }
  return { ...byStatus, search: text }
}

const filterBy = (change: Readonly<Record<string, string>>): void =>
  go(to(route.value.path, { ...Object.fromEntries(route.value.query), ...change }), { replace: true })

const Filters = ({ account: { usage } }: { account: Account }) => {
  const { query } = route.value
  return (
    <>
      <SearchField
        value={query.get('search') ?? ''}
        name={texts.pins.search}
        hint={texts.pins.searchHint}
        onSearch={(search) => filterBy({ search })}
      />
      <select
        aria-label={texts.pins.status}
        value={query.get('status') ?? ''}
        onChange={(event) => filterBy({ status: event.currentTarget.value })}
      >
        <option value="">{t.anyStatus}</option>
        {REQUEST_STATUSES.map((status) => (
          <option key={status} value={status}>
            {t.statuses[status]} ({number(usage[status])})
          </option>
        ))}
      </select>
    </>
  )
}

const emptyText = (query: RequestQuery): string => (Object.keys(query).length === 0 ? t.none : texts.pins.noMatch)

/** Pages through the matches of one query, and reloads the page when `version` changes. */
const Pages = (props: {
  client: RestClient
  query: RequestQuery
  version: number
  onAction: (action: RequestAction) => void
}) => {
  const { client, query, version, onAction } = props
  // Cursors only lead forward, so those of all earlier pages are kept.
  const [cursors, setCursors] = useState<readonly string[]>([])
  const cursor = cursors.at(-1)
  const request = (signal: AbortSignal) => client.requests({ ...query, cursor, limit: PAGE_SIZE }, { signal })
  const { value: page, error, refresh } = usePolled(request, query.search ? SEARCH_POLL_MS : POLL_MS, cursor)
  useEffect(() => {
    if (page !== undefined) refresh()
  }, [version])
  const next = page?.next
  return (
    <>
      <div class="panel listing">
        {page === undefined && <Pending error={error} />}
        {page?.requests.length === 0 && <Empty>{cursor === undefined ? emptyText(query) : t.noOlder}</Empty>}
        {page !== undefined && page.requests.length > 0 && (
          <RequestTable requests={page.requests} onAction={onAction} />
        )}
      </div>
      {(cursor ?? next) !== undefined && (
        <div class="actions">
          <button
            type="button"
            class="button"
            disabled={cursor === undefined}
            onClick={() => setCursors(cursors.slice(0, -1))}
          >
            {t.newer}
          </button>
          <button
            type="button"
            class="button"
            disabled={next === undefined}
            onClick={() => next && setCursors([...cursors, next])}
          >
            {t.older}
          </button>
        </div>
      )}
    </>
  )
}

/** The pin requests of the account that `client` acts as, with the controls that the viewer's scopes allow. */
export const Requests = ({
  client,
  account,
  onChange,
}: {
  client: RestClient
  account: Account
  onChange: () => void
}) => {
  const [dialog, setDialog] = useState<RequestAction | { kind: 'pin' } | undefined>(undefined)
  const [version, setVersion] = useState(0)
  const query = queryIn(route.value.query)
  const close = () => {
    setDialog(undefined)
    setVersion(version + 1)
    onChange()
  }
  return (
    <>
      <div class="toolbar requests">
        {may('read') && <Filters account={account} />}
        {may('pin') && (
          <button type="button" class="button main" onClick={() => setDialog({ kind: 'pin' })}>
            <Icon name="add" />
            {texts.pins.pin}
          </button>
        )}
      </div>
      {may('read') ? (
        <Pages key={JSON.stringify(query)} client={client} query={query} version={version} onAction={setDialog} />
      ) : (
        <p class="banner calm">{t.noRead}</p>
      )}
      {dialog?.kind === 'pin' && <CreateRequest client={client} account={account} onClose={close} />}
      {dialog?.kind === 'remove' && <RemoveRequest client={client} request={dialog.request} onClose={close} />}
      {dialog?.kind === 'download' && <DownloadRequest request={dialog.request} onClose={() => setDialog(undefined)} />}
    </>
  )
}
