import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Badge } from '../components.tsx'
import { ErrorMessage } from '../error-message.tsx'
import { to } from '../route.ts'
import { texts } from '../texts.ts'
import type { Job, JobState } from './job.ts'
import { toolTexts as t } from './texts.ts'

const SHOWN_PEERS = 8

const Progress = ({ startedAt, label, part }: { startedAt: number; label: string; part: number | undefined }) => {
  const [now, setNow] = useState(startedAt)
  useEffect(() => {
    setNow(Date.now())
    const timer = setInterval(() => setNow(Date.now()), 1_000)
    return () => clearInterval(timer)
  }, [])
  return (
    <div class="progress">
      {part === undefined ? (
        <progress key="unknown" aria-label={label} />
      ) : (
        <progress aria-label={label} value={part} />
      )}
      <small>{t.running(Math.max(0, Math.floor((now - startedAt) / 1_000)))}</small>
    </div>
  )
}

/** How a job stands. `text` describes its progress or result, and `part` is the completed fraction, if known. */
export function JobStatus<T>(props: {
  state: JobState<T>
  words: { readonly title: string; readonly failed: string; readonly cancelled: string }
  text: string
  part?: number | undefined
  isFaulty?: boolean
}) {
  const { state, words, text, part, isFaulty } = props
  if (state.phase === 'failed')
    return <ErrorMessage class="plan bad" role="alert" summary={words.failed} error={state.error} />
  return (
    <>
      {state.phase === 'running' && <Progress startedAt={state.startedAt} label={words.title} part={part} />}
      <p class={`plan ${isFaulty ? 'warn' : ''}`} role="status">
        {state.phase === 'cancelled' ? words.cancelled : text}
      </p>
    </>
  )
}

/** Starts a job, or cancels it while it runs. It is one element, so that it keeps the focus. */
export function JobButton<T>({ job, name, start }: { job: Job<T>; name: string; start: () => unknown }) {
  // The second click of a double click would cancel what the first has started.
  const press = ({ detail }: MouseEvent) => detail <= 1 && (job.isRunning ? job.cancel() : start())
  return (
    <button type="button" class="button" onClick={press}>
      {job.isRunning ? texts.cancel : name}
    </button>
  )
}

export const PeerError = ({ error }: { error: string }) => (
  <ErrorMessage error={error} summary={error.startsWith('cannot reach') ? t.unreachable : undefined} />
)

export interface PeerResult {
  readonly peer: string
  readonly name: string
  readonly outcome?: keyof typeof t.outcomes
  readonly detail: ComponentChildren
}

const Rows = ({ results }: { results: readonly PeerResult[] }) => (
  <ul class="results">
    {results.map(({ peer, name, outcome, detail }) => (
      <li key={peer}>
        <a href={to(['peers', peer])}>{name}</a>
        {outcome && <Badge level={outcome === 'error' ? 'warn' : outcome}>{t.outcomes[outcome]}</Badge>}
        <div>{detail}</div>
      </li>
    ))}
  </ul>
)

/** One row for each peer, with problems first. Rows after the first few are folded away. */
export const PeerResults = ({ results }: { results: readonly PeerResult[] }) => {
  const sorted = results.toSorted(
    (a, b) =>
      Number(a.outcome === 'ok') - Number(b.outcome === 'ok') || a.name.localeCompare(b.name, 'en', { numeric: true }),
  )
  return (
    <>
      {sorted.length > 0 && <Rows results={sorted.slice(0, SHOWN_PEERS)} />}
      {sorted.length > SHOWN_PEERS && (
        <details>
          <summary>{t.others(sorted.length - SHOWN_PEERS)}</summary>
          <Rows results={sorted.slice(SHOWN_PEERS)} />
        </details>
      )}
    </>
  )
}
