import { type ClusterOverview, errorText, millisOf } from '@cluster/interface'
import { useSignal } from '@preact/signals'
import { useCallback, useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { onChange } from './changes.ts'
import { ActionButton, Dialog } from './controls.tsx'
import { copiesOf } from './copies.ts'
import { workOf } from './findings.ts'
import { ago, bytes, peerName, short } from './format.ts'
import { Icon } from './parts.tsx'
import { recover, unpinSelection } from './pin-actions.ts'
import { PinForm } from './pin-form.tsx'
import { PIN_STATES, type PinFilter, type PinRow, PinSource, SORTED_MAX } from './pin-source.ts'
import { CopiesBadge } from './replicas.tsx'
import { go, place, to } from './route.ts'
import { isAway, needsLogin, server } from './server.ts'
import { texts } from './texts.ts'
import { VirtualList } from './virtual-list.tsx'

const t = texts.pins
const ROW = 58
/** A search begins when nothing was typed for so long. */
const PAUSE_MS = 300
/** A busy cluster changes many times a second. */
const RELOAD_MS = 2_000
const LOOK_MS = 4_000
/** The statuses of finished pins are only read in one of this many polls. */
const LOOK_AT_ALL = 5
/** How many pins the confirmation of an unpin names. */
const NAMED = 8

const filterIn = (query: URLSearchParams, pins: number): PinFilter => ({
  isNewestFirst: (query.get('order') ?? (pins > SORTED_MAX ? 'cid' : 'newest')) === 'newest',
  search: query.get('search') ?? '',
  holder: query.get('peer') ?? '',
  // Bookmarks may have the former name.
  state: PIN_STATES.find((state) => state === query.get('state')?.replace('scarce', 'under-replicated')) ?? '',
})

const Toolbar = ({ filter, overview, onPin }: { filter: PinFilter; overview: ClusterOverview; onPin: () => void }) => {
  const [search, setSearch] = useState(filter.search)
  const change = (changes: Partial<PinFilter>) => {
    const { search: text, holder: peer, state } = { ...filter, ...changes }
    const order = place.value.query.get('order') ?? undefined
    go(to(['pins'], { search: text, peer, state, order }), { replace: true })
  }
  useEffect(() => {
    if (search === filter.search) return
    const timer = setTimeout(change, PAUSE_MS, { search })
    return () => clearTimeout(timer)
  }, [search])
  return (
    <div class="toolbar">
      <label class="search">
        <Icon name="search" />
        <input
          type="search"
          value={search}
          placeholder={t.searchHint}
          aria-label={t.search}
          onInput={(event) => setSearch(event.currentTarget.value)}
        />
      </label>
      <select
        aria-label={t.state}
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
      <button type="button" class="button main" onClick={onPin}>
        <Icon name="add" />
        {t.pin}
      </button>
    </div>
  )
}

const Cells = ({
  row,
  source,
  isChosen,
  choose,
}: {
  row: PinRow
  source: PinSource
  isChosen: boolean
  choose: () => void
}) => {
  const info = source.statuses.get(row.cid)
  const copies = info && copiesOf(info)
  const size = info?.size ?? row.size
  const name = row.name || short(row.cid, 14, 8)
  return (
    <>
      <span role="cell" class="check">
        <input type="checkbox" checked={isChosen} aria-label={t.choose(name)} onChange={choose} />
      </span>
      <span role="cell" class="what">
        <a href={to(['pins', row.cid])}>{name}</a>
        {row.name !== '' && <small class="mono">{short(row.cid, 14, 8)}</small>}
      </span>
      <span role="cell">{copies ? <CopiesBadge {...copies} /> : <small>…</small>}</span>
      <span role="cell" class="wide">
        <small>{size === undefined ? '–' : bytes(size)}</small>
      </span>
      <span role="cell" class="wide">
        <small>{row.created === undefined ? '' : ago(millisOf(row.created))}</small>
      </span>
      <span role="cell" class="wide">
        <small>{row.expireAt === undefined ? t.never : ago(millisOf(row.expireAt))}</small>
      </span>
    </>
  )
}

/**
 * Asks again and again how the shown pins are, and reads the list again when the pinset changes. When the counts of the
 * overview change, it does both, so that rows and counts agree.
 */
const useLiveRows = (source: PinSource, overview: ClusterOverview): void => {
  const counts = useRef('')
  counts.current = JSON.stringify([overview.replicas, workOf(overview).failed])
  useEffect(() => {
    source.start()
    let seenCounts = counts.current
    let round = 0
    let isLooking = false
    const look = async () => {
      if (document.hidden || needsLogin.value || isLooking) return
      isLooking = true
      const isChanged = seenCounts !== counts.current
      seenCounts = counts.current
      // After an error, the peer may answer again.
      if (source.error !== undefined || (isChanged && source.isByStatus)) await source.reload()
      // The error is ignored: the banner already shows that the peer is away.
      await source.look(round++ % LOOK_AT_ALL === 0 || isChanged).catch(() => undefined)
      isLooking = false
    }
    let reloading: ReturnType<typeof setTimeout> | undefined
    let isStale = false
    const reloadSoon = () => {
      isStale = true
      reloading ??= setTimeout(async () => {
        isStale = false
        await source.reload()
        reloading = undefined
        // The reload may have missed a change that arrived meanwhile.
        if (isStale) reloadSoon()
        await look()
      }, RELOAD_MS)
    }
    const stopListening = onChange(reloadSoon)
    const timer = setInterval(look, LOOK_MS)
    return () => {
      stopListening()
      isStale = false
      clearInterval(timer)
      clearTimeout(reloading)
      source.stop()
    }
  }, [source])
}

export const PinsPage = ({ overview }: { overview: ClusterOverview }) => {
  const filter = filterIn(place.value.query, overview.pins)
  const key = JSON.stringify(filter)
  const source = useMemo(() => new PinSource(server, filter), [key])
  const chosen = useSignal<ReadonlyMap<string, string>>(new Map())
  const [dialog, setDialog] = useState<'pin' | 'unpin' | undefined>(undefined)
  useLiveRows(source, overview)
  const onRange = useCallback(
    (first: number, last: number) => {
      source.show(first, last)
      void source.look(false).catch(() => undefined)
    },
    [source],
  )
  void source.version.value
  const count = source.count(overview.pins)
  const choose = (cid: string, name: string) => {
    const next = new Map(chosen.value)
    if (!next.delete(cid)) next.set(cid, name)
    chosen.value = next
  }
  const { loaded } = source
  const isAllChosen = loaded.length > 0 && loaded.every(({ cid }) => chosen.value.has(cid))
  const chooseLoaded = () => {
    chosen.value = new Map(isAllChosen ? [] : [...chosen.value, ...loaded.map(({ cid, name }) => [cid, name] as const)])
  }
  // Lists of statuses always are in the order of the CIDs.
  const canSort = !source.isByStatus
  const sort = () => {
    const { search, holder: peer, state, isNewestFirst } = filter
    go(to(['pins'], { search, peer, state, order: isNewestFirst ? 'cid' : 'newest' }), { replace: true })
  }
  const cids = [...chosen.value.keys()]
  const unpinChosen = async () => {
    await unpinSelection(cids)
    chosen.value = new Map()
    setDialog(undefined)
  }

  return (
    <>
      <div class="heading">
        <h1>{t.title}</h1>
        <small role="status">
          {!source.hasMore ? texts.counts.pins(count) : count === 0 ? texts.loading : t.soFar(count)}
        </small>
      </div>
      <Toolbar
        key={filter.search === '' ? 'empty' : 'search'}
        filter={filter}
        overview={overview}
        onPin={() => setDialog('pin')}
      />
      {cids.length > 0 && (
        <div class="selection">
          <button type="button" class="plain" aria-label={t.chooseNone} onClick={() => (chosen.value = new Map())}>
            <Icon name="close" />
          </button>
          <b>{t.chosen(cids.length)}</b>
          <ActionButton run={() => recover(cids)}>{t.recover}</ActionButton>
          <button type="button" class="button danger" onClick={() => setDialog('unpin')}>
            {t.unpin}
          </button>
        </div>
      )}
      {source.error !== undefined && !isAway.value && <p class="banner">{errorText(source.error)}</p>}
      {filter.state === 'error' && workOf(overview).failed > 0 && (
        <p class="note">
          {t.retrying}{' '}
          <a href={to(['pins'], { search: filter.search, peer: filter.holder, state: 'waiting' })}>
            {t.states.waiting}
          </a>
          .
        </p>
      )}
      <div class="panel pins" role="table" aria-label={t.title} aria-rowcount={source.hasMore ? -1 : count + 1}>
        <div role="rowgroup">
          <div role="row" class="virtual-row head" aria-rowindex={1}>
            <span role="columnheader" class="check">
              <input
                type="checkbox"
                checked={isAllChosen}
                aria-label={t.chooseLoaded}
                title={t.chooseLoaded}
                onChange={chooseLoaded}
              />
            </span>
            <span role="columnheader">{t.name}</span>
            <span role="columnheader">{t.copies}</span>
            <span role="columnheader" class="wide">
              {t.size}
            </span>
            <span role="columnheader" class="wide" aria-sort={canSort && filter.isNewestFirst ? 'descending' : 'none'}>
              {canSort ? (
                <button type="button" class="sort" onClick={sort}>
                  {t.created}
                  {filter.isNewestFirst && <span aria-hidden="true"> ↓</span>}
                </button>
              ) : (
                t.created
              )}
            </span>
            <span role="columnheader" class="wide">
              {t.expires}
            </span>
          </div>
        </div>
        {count === 0 && !source.hasMore ? (
          <p class="empty">{source.isWhole ? t.none : t.noneSuch}</p>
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
              const isChosen = chosen.value.has(row.cid)
              return <Cells row={row} source={source} isChosen={isChosen} choose={() => choose(row.cid, row.name)} />
            }}
          </VirtualList>
        )}
      </div>
      {dialog === 'pin' && <PinForm overview={overview} onClose={() => setDialog(undefined)} />}
      {dialog === 'unpin' && (
        <Dialog title={t.unpinTitle(cids.length)} onClose={() => setDialog(undefined)}>
          <p>{t.unpinSelectionText}</p>
          <ul class="plain-list">
            {[...chosen.value].slice(0, NAMED).map(([cid, name]) => (
              <li key={cid}>{name || short(cid, 14, 8)}</li>
            ))}
            {cids.length > NAMED && <li>{t.andMore(cids.length - NAMED)}</li>}
          </ul>
          <footer>
            <button type="button" class="button" onClick={() => setDialog(undefined)}>
              {texts.cancel}
            </button>
            <ActionButton kind="danger" run={unpinChosen}>
              {t.unpin}
            </ActionButton>
          </footer>
        </Dialog>
      )}
    </>
  )
}
