import { type ClusterOverview, millisOf, type PeerId } from '@cluster/interface'
import { type Signal, signal } from '@preact/signals'
import { useCallback, useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { ago, bytes, peerName, short } from '../format.ts'
import { workOf } from '../health/peers.ts'
import { onChange } from './changes.ts'
import { Icon } from './components.tsx'
import { ActionButton, CopyButton } from './controls.tsx'
import { EditSelection } from './edit-forms.tsx'
import { ErrorMessage } from './error-message.tsx'
import { FormDialog } from './form-dialog.tsx'
import { exportMatching, recover, selectMatching, unpin } from './pin-actions.ts'
import { PinForm } from './pin-form.tsx'
import {
  PIN_ORDERS,
  PIN_STATES,
  type PinFilter,
  type PinOrder,
  type PinRow,
  PinSource,
  SORTED_MAX,
} from './pin-source.ts'
import { pinTexts } from './pin-texts.ts'
import { peersInMaintenance, replicaStatusOf } from './replica-status.ts'
import { ReplicaBadge } from './replicas.tsx'
import { go, route, to } from './route.ts'
import { SearchField } from './search-field.tsx'
import { isUnreachable, needsLogin, server } from './server.ts'
import { texts } from './texts.ts'
import { VirtualList } from './virtual-list.tsx'

const t = texts.pins
const ROW = 58
/** Minimum interval between reloads, since a busy cluster changes many times a second. */
const RELOAD_MS = 2_000
const STATUS_POLL_MS = 4_000
/**
 * Most status polls only refresh the pins that are in progress. One in this many polls refreshes the other pins too.
 */
const FULL_POLL_EVERY = 5
/** Maximum number of pins listed in the unpin confirmation. */
const MAX_LISTED = 8

const filterIn = (query: URLSearchParams, pins: number): PinFilter => ({
  order: PIN_ORDERS.find((order) => order === query.get('order')) ?? (pins > SORTED_MAX ? 'cid' : 'newest'),
  search: query.get('search') ?? '',
  holder: query.get('peer') ?? '',
  // Accept `scarce`, the former name of the `under-replicated` filter, because bookmarks may still use it.
  state: PIN_STATES.find((state) => state === query.get('state')?.replace('scarce', 'under-replicated')) ?? '',
})

const Toolbar = ({ filter, overview, onPin }: { filter: PinFilter; overview: ClusterOverview; onPin: () => void }) => {
  const change = (changes: Partial<PinFilter>) => {
    const { search: text, holder: peer, state } = { ...filter, ...changes }
    const order = route.value.query.get('order') ?? undefined
    go(to(['pins'], { search: text, peer, state, order }), { replace: true })
  }
  return (
    <div class="toolbar">
      <SearchField
        value={filter.search}
        name={t.search}
        hint={t.searchHint}
        onSearch={(search) => change({ search })}
      />
      <select
        aria-label={t.status}
        value={filter.state}
        onChange={(event) => change({ state: PIN_STATES.find((state) => state === event.currentTarget.value) ?? '' })}
      >
        {PIN_STATES.map((state) => (
          <option key={state} value={state}>
            {t.states[state]}
          </option>
        ))}
      </select>
      <select
        aria-label={t.peer}
        value={filter.holder}
        onChange={(event) => change({ holder: event.currentTarget.value })}
      >
        <option value="">{t.anyPeer}</option>
        {overview.peers.map(({ peer, peername }) => (
          <option key={peer} value={peer}>
            {t.on(peerName(peer, peername))}
          </option>
        ))}
      </select>
      <ActionButton run={() => exportMatching(filter)}>{pinTexts.list.export}</ActionButton>
      <button type="button" class="button main" onClick={onPin}>
        <Icon name="add" />
        {t.pin}
      </button>
    </div>
  )
}

/** A column header that sorts the list. A second click returns to the default order. */
const SortHeader = (props: { source: PinSource; order: PinOrder; name: string; class?: string }) => {
  const isSorted = props.source.order === props.order
  const query = { ...Object.fromEntries(route.value.query), order: isSorted ? undefined : props.order }
  return (
    <span role="columnheader" class={props.class} aria-sort={isSorted ? 'descending' : 'none'}>
      {props.source.isByStatus ? (
        props.name
      ) : (
        <button type="button" class="sort" onClick={() => go(to(['pins'], query), { replace: true })}>
          {props.name}
          {isSorted && <span aria-hidden="true"> ↓</span>}
        </button>
      )}
    </span>
  )
}

const Cells = ({
  row,
  source,
  inMaintenance,
  isSelected,
  select,
}: {
  row: PinRow
  source: PinSource
  inMaintenance: ReadonlySet<PeerId>
  isSelected: boolean
  select: () => void
}) => {
  const info = source.statuses.get(row.cid)
  const summary = info && replicaStatusOf(info, inMaintenance)
  const size = info?.size ?? row.size
  const name = row.name || short(row.cid, 14, 8)
  return (
    <>
      <span role="cell" class="check">
        <input type="checkbox" checked={isSelected} aria-label={t.select(name)} onChange={select} />
      </span>
      <span role="cell" class="what">
        <a href={to(['pins', row.cid])} title={name}>
          {name}
        </a>
        {row.name !== '' && <small class="mono">{short(row.cid, 14, 8)}</small>}
      </span>
      <span role="cell" class="copy">
        <CopyButton text={row.cid} name={pinTexts.list.copy(name)} />
      </span>
      <span role="cell" class="replicas">
        {summary ? <ReplicaBadge {...summary} /> : <small>…</small>}
      </span>
      <span role="cell" class="size">
        <small>{size === undefined ? '–' : bytes(size)}</small>
      </span>
      <span role="cell" class="wide">
        <small>{row.created === undefined ? '' : ago(millisOf(row.created))}</small>
      </span>
      <span role="cell" class="wide">
        {/* A listing by status does not include the expiry. */}
        <small>{source.isByStatus ? '–' : row.expireAt === undefined ? t.never : ago(millisOf(row.expireAt))}</small>
      </span>
    </>
  )
}

/**
 * Polls the statuses of the visible pins, and reloads the list when the pinset changes. A change in the pin counts of
 * the cluster overview also triggers a refresh, so that the rows agree with those counts.
 */
const useLiveRows = (source: PinSource, overview: ClusterOverview): void => {
  const counts = useRef('')
  counts.current = JSON.stringify([overview.replicas, workOf(overview).failed])
  useEffect(() => {
    source.start()
    let seenCounts = counts.current
    let round = 0
    let isPolling = false
    const pollStatuses = async () => {
      if (document.hidden || needsLogin.value || isPolling) return
      isPolling = true
      const isChanged = seenCounts !== counts.current
      seenCounts = counts.current
      // After an error, retry in case the peer is back.
      if (source.error !== undefined || (isChanged && (source.isByStatus || source.unknownSizes > 0)))
        await source.reload()
      // Ignore errors: the page's banner already shows that the peer is unreachable.
      await source.pollStatuses(round++ % FULL_POLL_EVERY === 0 || isChanged).catch(() => undefined)
      isPolling = false
    }
    let reloading: ReturnType<typeof setTimeout> | undefined
    let isStale = false
    const reloadSoon = () => {
      isStale = true
      reloading ??= setTimeout(async () => {
        isStale = false
        await source.reload()
        reloading = undefined
        // Reload again if the pinset changed during this reload, which may have missed the change.
        if (isStale) reloadSoon()
        await pollStatuses()
      }, RELOAD_MS)
    }
    const stopListening = onChange(reloadSoon)
    const timer = setInterval(pollStatuses, STATUS_POLL_MS)
    return () => {
      stopListening()
      isStale = false
      clearInterval(timer)
      clearTimeout(reloading)
      source.stop()
    }
  }, [source])
}

/** The names of the selected pins, by CID. */
type Selected = Signal<ReadonlyMap<string, string>>

const Selection = ({ selected, filter, hasMore }: { selected: Selected; filter: PinFilter; hasMore: boolean }) => {
  const [isConfirming, setConfirming] = useState(false)
  const [isEditing, setEditing] = useState(false)
  const { size } = selected.value
  const clear = () => {
    selected.value = new Map()
  }
  const selectAll = async () => {
    const before = selected.value
    const all = await selectMatching(filter)
    // The search may be slow. Do not replace a selection that the user has changed or is confirming meanwhile.
    if (selected.value === before && document.querySelector('dialog[open]') === null) selected.value = all
  }
  return (
    <div class="selection">
      <button type="button" class="plain" aria-label={t.clearSelection} onClick={clear}>
        <Icon name="close" />
      </button>
      <b>{t.selected(size)}</b>
      {hasMore && <ActionButton run={selectAll}>{pinTexts.list.selectAll}</ActionButton>}
      <ActionButton run={() => recover([...selected.value.keys()])}>{t.recover}</ActionButton>
      <button type="button" class="button" onClick={() => setEditing(true)}>
        {texts.pin.edit}
      </button>
      <button type="button" class="button danger" onClick={() => setConfirming(true)}>
        {t.unpin}
      </button>
      {isEditing && <EditSelection cids={[...selected.value.keys()]} onClose={() => setEditing(false)} />}
      {isConfirming && (
        <FormDialog
          title={t.unpinTitle(size)}
          action={t.unpin}
          kind="danger"
          run={() => unpin([...selected.value.keys()]).then(clear)}
          onClose={() => setConfirming(false)}
        >
          <p>{t.unpinText}</p>
          <p>{pinTexts.named.unpin}</p>
          <ul class="plain-list">
            {[...selected.value].slice(0, MAX_LISTED).map(([cid, name]) => (
              <li key={cid}>{name || short(cid, 14, 8)}</li>
            ))}
            {size > MAX_LISTED && <li>{t.andMore(size - MAX_LISTED)}</li>}
          </ul>
        </FormDialog>
      )}
    </div>
  )
}

export const PinsPage = ({ overview }: { overview: ClusterOverview }) => {
  const filter = filterIn(route.value.query, overview.pins)
  const key = JSON.stringify(filter)
  const source = useMemo(() => new PinSource(server, filter), [key])
  // Each filter starts with an empty selection, so that no action applies to pins that the list does not show.
  const selected: Selected = useMemo(() => signal(new Map()), [filter.search, filter.holder, filter.state])
  const [isPinning, setPinning] = useState(false)
  const inMaintenance = peersInMaintenance(overview)
  useLiveRows(source, overview)
  const onRange = useCallback(
    (first: number, last: number) => {
      source.show(first, last)
      void source.pollStatuses(false).catch(() => undefined)
    },
    [source],
  )
  void source.version.value
  const count = source.count(overview.pins)
  const select = (cid: string, name: string) => {
    const next = new Map(selected.value)
    if (!next.delete(cid)) next.set(cid, name)
    selected.value = next
  }
  const { loaded } = source
  const isAllSelected = loaded.length > 0 && loaded.every(({ cid }) => selected.value.has(cid))
  const selectLoaded = () => {
    selected.value = new Map(
      isAllSelected ? [] : [...selected.value, ...loaded.map(({ cid, name }) => [cid, name] as const)],
    )
  }
  const isCut = count >= source.maxRows
  const isComplete = !isCut && selected.value.size >= count && (!source.hasMore || selected.value.size > loaded.length)

  return (
    <>
      <div class="heading">
        <h1>{t.title}</h1>
        <small role="status">
          {isCut
            ? pinTexts.list.largest(count)
            : !source.hasMore
              ? texts.counts.pins(count)
              : count === 0
                ? texts.loading
                : t.soFar(count)}
        </small>
      </div>
      <Toolbar filter={filter} overview={overview} onPin={() => setPinning(true)} />
      {selected.value.size > 0 && <Selection selected={selected} filter={filter} hasMore={!isComplete} />}
      {source.error !== undefined && !isUnreachable.value && <ErrorMessage class="banner" error={source.error} />}
      {filter.state === 'error' && workOf(overview).failed > 0 && (
        <p class="note">
          {t.retrying}{' '}
          <a href={to(['pins'], { search: filter.search, peer: filter.holder, state: 'waiting' })}>
            {t.states.waiting}
          </a>
          .
        </p>
      )}
      {source.unknownSizes > 0 && <p class="note">{pinTexts.list.unknownSizes(source.unknownSizes)}</p>}
      <div class="panel pins" role="table" aria-label={t.title} aria-rowcount={source.hasMore ? -1 : count + 1}>
        <div role="rowgroup">
          <div role="row" class="virtual-row head" aria-rowindex={1}>
            <span role="columnheader" class="check">
              <input
                type="checkbox"
                checked={isAllSelected}
                aria-label={t.selectLoaded}
                title={t.selectLoaded}
                onChange={selectLoaded}
              />
            </span>
            <span role="columnheader">{t.name}</span>
            <span role="columnheader" class="wide">
              <span class="unseen">{texts.pin.copyCid}</span>
            </span>
            <span role="columnheader" class="wide">
              {t.replicas}
            </span>
            <SortHeader source={source} order="largest" name={t.size} />
            <SortHeader source={source} order="newest" name={t.created} class="wide" />
            <span role="columnheader" class="wide">
              {t.expires}
            </span>
          </div>
        </div>
        {count === 0 && !source.hasMore ? (
          <p class="empty">{source.isUnfiltered ? t.none : t.noMatch}</p>
        ) : (
          <VirtualList key={key} name={key} count={count + (source.hasMore ? 1 : 0)} rowHeight={ROW} onRange={onRange}>
            {(index) => {
              const row = source.row(index)
              if (row === undefined)
                return (
                  <span role="cell" class="what">
                    <i class="ghost" />
                  </span>
                )
              const isSelected = selected.value.has(row.cid)
              return (
                <Cells
                  row={row}
                  source={source}
                  inMaintenance={inMaintenance}
                  isSelected={isSelected}
                  select={() => select(row.cid, row.name)}
                />
              )
            }}
          </VirtualList>
        )}
      </div>
      {isPinning && <PinForm overview={overview} onClose={() => setPinning(false)} />}
    </>
  )
}
