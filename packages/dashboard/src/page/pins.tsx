import { ADMIN_ACCOUNT, type ClusterOverview, millisOf, type PeerId } from '@cluster/interface'
import { type Signal, signal } from '@preact/signals'
import { useCallback, useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { ago, bytes, dateTime, peerName, short } from '../format.ts'
import { workOf } from '../health/peers.ts'
import { onChange, usePinCount } from './changes.ts'
import { Icon } from './components.tsx'
import { ActionButton, CopyButton } from './controls.tsx'
import { EditSelection } from './edit-forms.tsx'
import { ErrorMessage } from './error-message.tsx'
import { FormDialog } from './form-dialog.tsx'
import { exportPins, recover, selectMatching, unpin } from './pin-actions.ts'
import { PinForm } from './pin-form.tsx'
import type { PinLine } from './pin-lines.ts'
import { PIN_ORDERS, PIN_STATES, type PinFilter, type PinOrder, PinSource, SORTED_MAX } from './pin-source.ts'
import { pinTexts } from './pin-texts.ts'
import { peersInMaintenance, replicaStatusOf } from './replica-status.ts'
import { ReplicaBadge } from './replicas.tsx'
import { go, route, to } from './route.ts'
import { SearchField } from './search-field.tsx'
import { type Choice, type Choices, choiceOf, choicesOf, cidsOf, keyOf, withChoices } from './selection.ts'
import { isUnreachable, needsLogin, server, serverAs } from './server.ts'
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
/** The largest page of requests, and more than a name can have versions. */
const VERSIONS_MAX = 1_000

const listVersions = async (name: string, signal: AbortSignal) =>
  (await serverAs(ADMIN_ACCOUNT).requests({ name, limit: VERSIONS_MAX }, { signal })).requests

const filterIn = (query: URLSearchParams, pins: number, hasBuckets: boolean): PinFilter => ({
  // Whoever looks for a CID or a fault must also find the pins of objects.
  hidesObjects: hasBuckets && !query.get('search') && !query.get('state') && query.get('objects') !== 'shown',
  order: PIN_ORDERS.find((order) => order === query.get('order')) ?? (pins > SORTED_MAX ? 'cid' : 'newest'),
  search: query.get('search')?.trim() ?? '',
  holder: query.get('peer') ?? '',
  state: PIN_STATES.find((state) => state === query.get('state')) ?? '',
})

const Toolbar = (props: { filter: PinFilter; overview: ClusterOverview; selected: Selected; onPin: () => void }) => {
  const { filter, overview, selected, onPin } = props
  const change = (changes: Partial<PinFilter>) => {
    const { search: text, holder: peer, state } = { ...filter, ...changes }
    const order = route.value.query.get('order') ?? undefined
    const objects = route.value.query.get('objects') ?? undefined
    go(to(['pins'], { search: text, peer, state, order, objects }), { replace: true })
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
      <ActionButton run={() => exportPins(filter, [...selected.value.values()])}>{pinTexts.list.export}</ActionButton>
      <button type="button" class="button main" onClick={onPin}>
        <Icon name="add" />
        {t.pin}
      </button>
    </div>
  )
}

const DESCENDING: readonly PinOrder[] = ['name-descending', 'largest', 'newest']

/** A column header that sorts the list. Each click takes the next of `orders`, and then the default order. */
const SortHeader = (props: { source: PinSource; orders: readonly PinOrder[]; name: string; class?: string }) => {
  const at = props.orders.indexOf(props.source.order)
  const isSorted = at >= 0
  const isDown = DESCENDING.includes(props.source.order)
  const query = { ...Object.fromEntries(route.value.query), order: props.orders[at + 1] }
  return (
    <span role="columnheader" class={props.class} aria-sort={isSorted ? (isDown ? 'descending' : 'ascending') : 'none'}>
      {props.source.isByStatus ? (
        props.name
      ) : (
        <button type="button" class="sort" onClick={() => go(to(['pins'], query), { replace: true })}>
          {props.name}
          {isSorted && <span aria-hidden="true"> {isDown ? '↓' : '↑'}</span>}
        </button>
      )}
    </span>
  )
}

const Cells = ({
  line: { kind, row, pins, ...line },
  source,
  inMaintenance,
  selected,
}: {
  line: PinLine
  source: PinSource
  inMaintenance: ReadonlySet<PeerId>
  selected: Selected
}) => {
  const info = source.statuses.get(row.cid)
  const summary = info && replicaStatusOf(info, inMaintenance)
  const size = info?.size ?? row.size
  const date = kind === 'version' && row.date > 0 ? dateTime(row.date) : ''
  const text = (kind === 'version' ? date : line.name || row.fileName) || short(row.cid, 14, 8)
  const name = kind === 'version' ? pinTexts.list.version(line.name, text) : text
  const choices = pins.map((each) => choiceOf(each, line.name))
  const ticked = choices.filter((each) => selected.value.has(keyOf(each))).length
  return (
    <>
      <span role="cell" class="check">
        <input
          type="checkbox"
          checked={ticked === pins.length}
          indeterminate={ticked > 0 && ticked < pins.length}
          aria-label={t.select(name)}
          onChange={() => toggleAll(selected, choices)}
        />
      </span>
      <span role="cell" class={`what is-${kind}`}>
        <a
          href={to(['pins', row.cid], row.names.length > 1 || row.isOnlyVersion ? { name: line.name } : {})}
          title={name}
        >
          {text}
        </a>
        {kind === 'name' ? (
          <button
            type="button"
            class="link-like versions"
            aria-label={pinTexts.list.versionsOf(pins.length, name)}
            aria-expanded={source.isOpen(name)}
            onClick={() => source.toggle(name)}
          >
            {pinTexts.list.versions(pins.length)}
            <Icon name="down" />
          </button>
        ) : (
          (line.name || row.fileName) && <small class="mono">{short(row.cid, 14, 8)}</small>
        )}
        {kind === 'pin' && row.date > 0 && <small class="age">{ago(row.date)}</small>}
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
        <small>{row.date > 0 && ago(row.date)}</small>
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
    const stopListening = onChange((_, isOfObject) => {
      if (!(isOfObject && source.hidesObjects)) reloadSoon()
    })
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

type Selected = Signal<Choices>

/** Selects the pins, or deselects them if all are selected. */
function toggleAll(selected: Selected, choices: readonly Choice[]): void {
  const next = new Map(selected.value)
  if (choices.every((each) => next.has(keyOf(each)))) for (const each of choices) next.delete(keyOf(each))
  else for (const each of choices) next.set(keyOf(each), each)
  selected.value = next
}

const Selection = ({ selected, filter, hasMore }: { selected: Selected; filter: PinFilter; hasMore: boolean }) => {
  const [isConfirming, setConfirming] = useState(false)
  const [isEditing, setEditing] = useState(false)
  const { size } = selected.value
  const choices = [...selected.value.values()]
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
      <ActionButton run={() => recover(cidsOf(choices))}>{t.recover}</ActionButton>
      <button type="button" class="button" onClick={() => setEditing(true)}>
        {texts.pin.edit}
      </button>
      <button type="button" class="button danger" onClick={() => setConfirming(true)}>
        {t.unpin}
      </button>
      {isEditing && <EditSelection choices={choices} onClose={() => setEditing(false)} />}
      {isConfirming && (
        <FormDialog
          title={t.unpinTitle(size)}
          action={t.unpin}
          kind="danger"
          run={() => unpin(choices).then(clear)}
          onClose={() => setConfirming(false)}
        >
          <p>{t.unpinText}</p>
          <p>{pinTexts.named.unpin}</p>
          <ul class="plain-list">
            {choices.slice(0, MAX_LISTED).map((each) => (
              <li key={keyOf(each)}>{each.name || short(each.cid, 14, 8)}</li>
            ))}
            {size > MAX_LISTED && <li>{t.andMore(size - MAX_LISTED)}</li>}
          </ul>
        </FormDialog>
      )}
    </div>
  )
}

const ObjectsNote = () => (
  <p class="note">
    {pinTexts.list.withoutObjects} <a href={to(['buckets'])}>{texts.nav.buckets}</a>.{' '}
    <a href={to(['pins'], { ...Object.fromEntries(route.value.query), objects: 'shown' })}>
      {pinTexts.list.showObjects}
    </a>
  </p>
)

export const PinsPage = ({ overview, hasBuckets }: { overview: ClusterOverview; hasBuckets: boolean }) => {
  const filter = filterIn(route.value.query, overview.pins, hasBuckets)
  const key = JSON.stringify(filter)
  const source = useMemo(() => new PinSource(server, filter, listVersions), [key])
  // Each filter starts with an empty selection, so that no action applies to pins that the list does not show.
  const selected: Selected = useMemo(
    () => signal(new Map()),
    [filter.search, filter.holder, filter.state, filter.hidesObjects],
  )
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
  const inPinset = usePinCount(overview)
  const count = source.count(inPinset ?? overview.pins)
  const lines = source.lineCount(inPinset ?? overview.pins)
  const loaded = source.loaded.flatMap((row) => choicesOf(row, filter.search))
  const isAllSelected = loaded.length > 0 && loaded.every((each) => selected.value.has(keyOf(each)))
  const selectLoaded = () => {
    selected.value = isAllSelected ? new Map() : withChoices(selected.value, loaded)
  }
  const isCut = count >= source.maxRows
  const isComplete = !isCut && selected.value.size >= count && (!source.hasMore || selected.value.size > loaded.length)

  return (
    <>
      <div class="heading">
        <h1>{t.title}</h1>
        <small role="status">
          {isCut
            ? pinTexts.list.first(count)
            : inPinset === undefined || (source.hasMore && count === 0)
              ? texts.loading
              : (source.hasMore ? t.soFar : texts.counts.pins)(count)}
        </small>
      </div>
      <Toolbar filter={filter} overview={overview} selected={selected} onPin={() => setPinning(true)} />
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
      {filter.hidesObjects && <ObjectsNote />}
      {source.unknownSizes > 0 && <p class="note">{pinTexts.list.unknownSizes(source.unknownSizes)}</p>}
      <div class="panel pins" role="table" aria-label={t.title} aria-rowcount={source.hasMore ? -1 : lines + 1}>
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
            <SortHeader source={source} orders={['name', 'name-descending']} name={t.name} />
            <span role="columnheader" class="wide">
              <span class="unseen">{texts.pin.copyCid}</span>
            </span>
            <span role="columnheader" class="wide">
              {t.replicas}
            </span>
            <SortHeader source={source} orders={['largest', 'smallest']} name={t.size} />
            <SortHeader source={source} orders={['newest', 'oldest']} name={t.created} class="wide" />
            <span role="columnheader" class="wide">
              {t.expires}
            </span>
          </div>
        </div>
        {lines === 0 ? (
          <p class="empty">{source.isUnfiltered ? t.none : t.noMatch}</p>
        ) : (
          <VirtualList key={key} name={key} count={lines} rowHeight={ROW} onRange={onRange}>
            {(index) => {
              const line = source.line(index)
              if (line !== undefined)
                return <Cells line={line} source={source} inMaintenance={inMaintenance} selected={selected} />
              return (
                <span role="cell" class="rest">
                  {source.isPaused ? (
                    <button type="button" class="link-like" onClick={() => source.resume()}>
                      {pinTexts.list.more}
                    </button>
                  ) : (
                    <i class="ghost" />
                  )}
                </span>
              )
            }}
          </VirtualList>
        )}
      </div>
      {isPinning && <PinForm overview={overview} onClose={() => setPinning(false)} />}
    </>
  )
}
