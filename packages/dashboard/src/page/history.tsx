import { ADMIN_ACCOUNT, type OperationSummary, type Pin } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { ago, dateTime } from '../format.ts'
import { Empty, Panel } from './components.tsx'
import { Dialog } from './controls.tsx'
import { ErrorMessage } from './error-message.tsx'
import { attempt } from './notices.tsx'
import { useOnce } from './once.ts'
import { Pending } from './pending.tsx'
import { nameOf, undo } from './pin-actions.ts'
import { pinTexts } from './pin-texts.ts'
import { valuesOf } from './pin-values.ts'
import { usePolled } from './poll.ts'
import { go, route, to } from './route.ts'
import { SearchField } from './search-field.tsx'
import { longRunningClient, server } from './server.ts'
import { texts } from './texts.ts'
import { UndoTally } from './undo-tally.ts'
import { may } from './viewer.ts'

const t = pinTexts.history
const POLL_MS = 5_000
const PAGE = 100
const OPERATIONS_MAX = 1_000
/** Maximum number of entries in the history of one pin. */
const MAX_LISTED = 8
/** How the API describes the step of a version. */
const VERSION_STEP = `request of ${ADMIN_ACCOUNT}`

async function previewOf(operation: string, signal: AbortSignal): Promise<UndoTally> {
  const tally = new UndoTally()
  for await (const step of longRunningClient.undo(operation, { isDryRun: true, checksContent: true, signal }))
    tally.count(step)
  return tally
}

const stateOf = ({ isUndone, heldUntil = 0 }: OperationSummary): string | false =>
  isUndone ? t.undone : heldUntil > Date.now() && t.held(dateTime(heldUntil))

const UndoDialog = ({ summary, onClose }: { summary: OperationSummary; onClose: () => void }) => {
  const { operation } = summary
  const { value: plan, error } = useOnce((signal) => previewOf(operation, signal), operation)
  const [isBusy, setBusy] = useState(false)
  const total = plan === undefined ? 0 : plan.changes.add + plan.changes.change
  const run = async () => {
    setBusy(true)
    await attempt(() => undo(operation, texts.pinActions.restored))
    onClose()
  }
  return (
    <Dialog title={t.undoTitle} onClose={onClose}>
      {plan === undefined ? (
        <Pending error={error} />
      ) : (
        <div class="preview">
          {plan.failing > 0 && <ErrorMessage class="plan bad" summary={t.failing(plan.failing)} error={plan.error} />}
          <p>{total + plan.failing === 0 ? t.nothing : t.plan(plan.changes.add, plan.changes.change)}</p>
          <ul class="plain-list">
            {plan.examples.map((step, i) => (
              <li key={i}>
                {nameOf(step)} {step.change === 'change' && step.what !== VERSION_STEP && <small>{step.what}</small>}
              </li>
            ))}
            {total > plan.examples.length && <li>{texts.pins.andMore(total - plan.examples.length)}</li>}
          </ul>
          {plan.warnings.map((text) => (
            <p key={text} class="plan bad">
              {text}
            </p>
          ))}
        </div>
      )}
      <footer>
        <button type="button" class="button" onClick={onClose}>
          {texts.cancel}
        </button>
        <button type="button" class="button main" disabled={total === 0 || isBusy} aria-busy={isBusy} onClick={run}>
          {texts.pinActions.undo}
        </button>
      </footer>
    </Dialog>
  )
}

const effectOf = ({ command, unpinned, overwritten }: OperationSummary): string =>
  t.links[command] ||
  [unpinned > 0 && t.unpinned(unpinned), overwritten > 0 && t.overwritten(overwritten)].filter(Boolean).join(', ') ||
  t.other

const detailsOf = (summary: OperationSummary): string =>
  [dateTime(summary.time), `${summary.command} ${summary.user && t.by(summary.user)}`.trim(), stateOf(summary)]
    .filter(Boolean)
    .join(' · ')

/** The operations that unpinned or overwrote pins, as in `ipfs-cluster-ctl history`. */
export const HistoryPage = () => {
  const [limit, setLimit] = useState(PAGE)
  const search = route.value.query.get('search') ?? ''
  const request = (signal: AbortSignal) =>
    Array.fromAsync(server.operations({ limit, search: search.trim() || undefined, signal }))
  const { value, error, refresh } = usePolled(request, POLL_MS, `${limit} ${search}`)
  const [chosen, setChosen] = useState<OperationSummary | undefined>(undefined)
  const close = () => {
    setChosen(undefined)
    refresh()
  }
  return (
    <>
      <h1>{t.title}</h1>
      <div class="toolbar">
        <SearchField
          value={search}
          name={t.search}
          hint={t.searchHint}
          onSearch={(text) => go(to(['history'], { search: text }), { replace: true })}
        />
      </div>
      <Panel title={t.operations}>
        {value === undefined && <Pending error={error} />}
        {value?.length === 0 && <Empty>{search === '' ? t.none : t.noMatch}</Empty>}
        <ul class="feed operations">
          {value?.map((summary) => (
            <li key={summary.operation}>
              <div>
                <b>
                  {[effectOf(summary), t.names(summary.names ?? [], summary.hasMoreNames)].filter(Boolean).join(': ')}
                </b>
                <small>{detailsOf(summary)}</small>
              </div>
              <small class="mono wide">{summary.operation}</small>
              <button
                type="button"
                class="button"
                aria-label={t.undoOf(summary.operation)}
                disabled={summary.isUndone || summary.command in t.links || !(may('pin') && may('unpin'))}
                onClick={() => setChosen(summary)}
              >
                {t.undo}
              </button>
            </li>
          ))}
        </ul>
        {value?.length === limit && limit < OPERATIONS_MAX && (
          <p class="more">
            <button type="button" class="link-like" onClick={() => setLimit(OPERATIONS_MAX)}>
              {t.older}
            </button>
          </p>
        )}
      </Panel>
      {chosen && <UndoDialog summary={chosen} onClose={close} />}
    </>
  )
}

/** The latest changes of one pin. */
export const PinHistory = ({ cid, pin }: { cid: string; pin: Pin | undefined }) => {
  const request = async (signal: AbortSignal) => {
    const entries = []
    for await (const entry of server.history({ cid, signal })) if (entries.push(entry) === MAX_LISTED) break
    return entries
  }
  // Every new entry comes with a new version of the pin, so there is no need to poll. The timestamp alone does not
  // identify a version, because an edit keeps it.
  const { value, error } = useOnce(request, `${cid} ${pin?.timestamp} ${pin && JSON.stringify(valuesOf(pin))}`)
  return (
    <Panel title={t.title} more={<a href={to(['history'])}>{t.all}</a>}>
      <ul class="feed">
        {value?.map(({ operation, command, change, user, time }) => (
          <li key={`${operation} ${change}`}>
            {t.links[command] ?? t.changes[change]} {user && t.by(user)}
            <time>{ago(time)}</time>
          </li>
        ))}
      </ul>
      {value === undefined && <Pending error={error} />}
      {value?.length === 0 && <Empty>{texts.overview.noChanges}</Empty>}
    </Panel>
  )
}
