import type { ClusterOverview, PinFault, PinsetCheck, ReplicaHealth } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { bytes, peerNameIn } from '../../format.ts'
import { Panel } from '../components.tsx'
import { PinExamples } from '../replicas.tsx'
import { longRunningClient } from '../server.ts'
import { texts } from '../texts.ts'
import { Job } from './job.ts'
import { JobButton, JobStatus, PeerError, PeerResults } from './parts.tsx'
import { toolTexts } from './texts.ts'

const t = toolTexts.verify

interface Verification {
  readonly isFull: boolean
  readonly checks: readonly PinsetCheck[]
  /** Counted after all peers have finished, as `ipfs-cluster-ctl verify` does. */
  readonly replicas?: ReplicaHealth
}

const job = new Job<Verification>()

const start = (isFull: boolean) =>
  job.start({ isFull, checks: [] }, async function* (signal) {
    let checks: readonly PinsetCheck[] = []
    for await (const check of longRunningClient.verify({ isWhole: isFull, signal })) {
      checks = [...checks, check]
      yield { isFull, checks }
    }
    yield { isFull, checks, replicas: checks.at(-1)?.replicas ?? (await longRunningClient.replicaHealth({ signal })) }
  })

function outcomeOf({ error, faults, pending, malformed, notChecked }: PinsetCheck): keyof typeof toolTexts.outcomes {
  if (faults.length > 0 || malformed) return 'bad'
  if (error !== '') return 'error'
  return pending > 0 || notChecked !== undefined ? 'warn' : 'ok'
}

const withOutlook = (fault: PinFault): PinFault =>
  fault.hasCopy === undefined
    ? fault
    : { ...fault, why: `${fault.why.replace(/\.$/, '')}. ${fault.hasCopy ? t.repairing : t.noCopy}` }

const Detail = ({
  error,
  pins,
  blocks,
  bytes: size,
  partlyRead,
  pending,
  faults,
  more,
  malformed,
  notChecked,
}: PinsetCheck) => (
  <>
    {error === '' ? t.read(pins, blocks, bytes(size)) : <PeerError error={error} />}
    {partlyRead ? ` ${t.partlyRead(partlyRead)}` : ''}
    {pending > 0 && ` ${t.pending(pending)}`}
    {faults.length > 0 && ` ${t.faults(faults.length + more)}`}
    <PinExamples count={faults.length + more} examples={faults.map(withOutlook)} />
    {malformed && ` ${t.malformed(malformed.count)}`}
    {malformed && <PinExamples {...malformed} />}
    {notChecked && ` ${t.unchecked(notChecked.count)}`}
    {notChecked && <PinExamples {...notChecked} />}
  </>
)

function summaryOf({ isFull, checks, replicas }: Verification, peers: number) {
  if (replicas === undefined) return { text: t.progress(checks.length, peers), part: checks.length / peers }
  const unclean = checks.filter((check) => outcomeOf(check) !== 'ok').length
  const isAllRead = isFull || checks.every(({ partlyRead }) => partlyRead === 0)
  const sentences = [unclean === 0 ? t.clean(checks.length, isAllRead) : t.unclean(unclean, checks.length)]
  for (const kind of ['underReplicated', 'unavailable'] as const)
    if (replicas[kind] > 0) sentences.push(`${texts.finding[kind](replicas[kind])}.`)
  return { text: sentences.join(' '), isFaulty: unclean > 0 || replicas.underReplicated > 0 }
}

export const Verify = ({ overview }: { overview: ClusterOverview }) => {
  const state = job.state.value
  const [isFull, setFull] = useState(state?.value.isFull ?? false)
  const results = state?.value.checks.map((check) => ({
    peer: check.peer,
    name: check.peername || peerNameIn(overview, check.peer),
    outcome: outcomeOf(check),
    detail: <Detail {...check} />,
  }))
  return (
    <Panel title={t.title} more={<JobButton job={job} name={t.start} start={() => start(isFull)} />}>
      <div class="tool">
        <p>{t.text}</p>
        <label class="tick">
          <input
            type="checkbox"
            checked={isFull}
            disabled={job.isRunning}
            onChange={(event) => setFull(event.currentTarget.checked)}
          />
          {t.full}
        </label>
        {state && <JobStatus state={state} words={t} {...summaryOf(state.value, overview.peers.length)} />}
        {results && <PeerResults results={results} />}
      </div>
    </Panel>
  )
}
