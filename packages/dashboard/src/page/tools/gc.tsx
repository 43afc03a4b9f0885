import type { ClusterOverview, GcProgress } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { peerNameIn } from '../../format.ts'
import { Panel } from '../components.tsx'
import { FormDialog } from '../form-dialog.tsx'
import { longRunningClient } from '../server.ts'
import { Job } from './job.ts'
import { JobButton, JobStatus, PeerError, type PeerResult, PeerResults } from './parts.tsx'
import { toolTexts } from './texts.ts'

const t = toolTexts.gc

/** The latest report of each peer that has started, in order. */
const job = new Job<readonly GcProgress[]>()

async function* collect(signal: AbortSignal) {
  let reports: readonly GcProgress[] = []
  for await (const report of longRunningClient.repoGcWithProgress({ signal })) {
    reports = [...reports.filter(({ isDone }) => isDone), report]
    yield reports
  }
  if (reports.at(-1)?.left !== 0) throw new Error(t.interrupted)
}

function summaryOf(reports: readonly GcProgress[], nameOf: (report: GcProgress) => string) {
  const latest = reports.at(-1)
  if (latest === undefined) return { text: t.starting }
  const done = reports.filter(({ isDone }) => isDone)
  const removed = done.reduce((sum, report) => sum + report.removed, 0)
  const all = done.length + latest.left
  if (latest.left > 0) return { text: t.progress(nameOf(latest), done.length, all, removed), part: done.length / all }
  const failed = done.filter(({ error }) => error !== '').length
  const ran = done.filter((report) => report.error === '' || report.removed > 0)
  // Go peers report no bytes, and a sum without them would be wrong.
  const freed = ran.every(({ freedBytes }) => freedBytes !== undefined)
    ? ran.reduce((sum, { freedBytes = 0 }) => sum + freedBytes, 0)
    : undefined
  return {
    text: `${t.done(removed, ran.length, freed)} ${failed === 0 ? '' : t.incomplete(failed)}`,
    isFaulty: failed > 0,
  }
}

export const GarbageCollection = ({ overview }: { overview: ClusterOverview }) => {
  const [isAsking, setAsking] = useState(false)
  const state = job.state.value
  const nameOf = ({ peer, peername }: GcProgress) => peername || peerNameIn(overview, peer)
  const results = (state?.value ?? [])
    .filter(({ isDone }) => isDone)
    .map(
      (report): PeerResult => ({
        peer: report.peer,
        name: nameOf(report),
        outcome: report.error === '' ? 'ok' : 'error',
        detail: report.error === '' ? t.removed(report) : <PeerError error={report.error} />,
      }),
    )
  return (
    <Panel title={t.title} more={<JobButton job={job} name={t.start} start={() => setAsking(true)} />}>
      <div class="tool">
        <p>{t.text}</p>
        {state && <JobStatus state={state} words={t} {...summaryOf(state.value, nameOf)} />}
        <PeerResults results={results} />
      </div>
      {isAsking && (
        <FormDialog
          title={t.confirmTitle}
          action={t.start}
          kind="danger"
          run={async () => void job.start([], collect)}
          onClose={() => setAsking(false)}
        >
          <p>{t.confirm}</p>
        </FormDialog>
      )}
    </Panel>
  )
}
