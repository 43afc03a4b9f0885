import type { ClusterOverview, Rebalance as Progress } from '@cluster/interface'
import { peerNameIn } from '../../format.ts'
import { Panel } from '../components.tsx'
import { ActionButton } from '../controls.tsx'
import { JobDetails } from '../drain.tsx'
import { longRunningClient, server } from '../server.ts'
import { texts } from '../texts.ts'
import { Job } from './job.ts'
import { JobStatus, PeerResults } from './parts.tsx'
import { toolTexts } from './texts.ts'

const t = toolTexts.rebalance

interface Run {
  readonly isDryRun: boolean
  readonly progress?: Progress
}

const job = new Job<Run>()

const start = (isDryRun: boolean) =>
  job.start({ isDryRun }, async function* (signal) {
    let progress: Progress | undefined
    for await (progress of longRunningClient.rebalance({ isDryRun, signal })) yield { isDryRun, progress }
    if (progress === undefined || (!isDryRun && progress.left > 0)) throw new Error(t.interrupted)
  })

/** Closing the stream would not stop the rebalance. */
const stop = () => server.rebalanceStop().then(() => job.cancel())

function textOf({ isDryRun, progress }: Run): string {
  if (progress === undefined) return texts.drain.planPending
  const { moved, left, isEverywhere } = progress
  if (isDryRun && left === 0 && isEverywhere) return t.everywhere
  return isDryRun ? t.planned(left) : left === 0 ? t.done(moved) : t.progress(moved, left)
}

export const Rebalance = ({ overview }: { overview: ClusterOverview }) => {
  const state = job.state.value
  const { isDryRun = true, progress } = state?.value ?? {}
  const hasMoves = isDryRun && state?.phase === 'done' && progress !== undefined && progress.left > 0
  const shares = (progress?.peers ?? []).flatMap(({ peer, pins, planned }) =>
    pins === planned ? [] : [{ peer, name: peerNameIn(overview, peer), detail: t.share(pins, planned) }],
  )
  const plan = (
    <button type="button" class="button" disabled={job.isRunning} onClick={() => start(true)}>
      {t.plan}
    </button>
  )
  return (
    <Panel title={t.title} more={plan}>
      <div class="tool">
        <p>{t.text}</p>
        {state && (
          <JobStatus
            state={state}
            words={isDryRun ? { ...t, failed: t.planFailed } : t}
            text={textOf(state.value)}
            part={progress && progress.moved / Math.max(1, progress.moved + progress.left)}
          />
        )}
        {progress && state?.phase !== 'cancelled' && <JobDetails update={progress} />}
        {state?.phase !== 'cancelled' && <PeerResults results={shares} />}
        {/* Remaining moves may belong to a rebalance that was started elsewhere, so it can be stopped from the plan too. */}
        {(hasMoves || (job.isRunning && !isDryRun)) && (
          <div class="actions">
            <button type="button" class="button main" disabled={!hasMoves} onClick={() => start(false)}>
              {t.start}
            </button>
            <ActionButton run={stop}>{t.stop}</ActionButton>
          </div>
        )}
      </div>
    </Panel>
  )
}
