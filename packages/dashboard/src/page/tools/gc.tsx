import type { ClusterOverview, RepoGc } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { Panel } from '../components.tsx'
import { FormDialog } from '../form-dialog.tsx'
import { peerNameIn } from '../format.ts'
import { longRunningClient } from '../server.ts'
import { Job } from './job.ts'
import { JobButton, JobStatus, PeerError, type PeerResult, PeerResults } from './parts.tsx'
import { toolTexts } from './texts.ts'

const t = toolTexts.gc

const collectedOf = ({ peer, peername, keys, more, error }: RepoGc) => ({
  ...{ peer, peername, blocks: keys.filter((key) => key.error === '').length + more },
  error: error || (keys.find((key) => key.error !== '')?.error ?? ''),
})

const job = new Job<readonly ReturnType<typeof collectedOf>[]>()

async function* collect(signal: AbortSignal) {
  yield (await longRunningClient.repoGc({ signal })).map(collectedOf)
}

export const GarbageCollection = ({ overview }: { overview: ClusterOverview }) => {
  const [isAsking, setAsking] = useState(false)
  const state = job.state.value
  const peers = state?.value ?? []
  const failed = peers.filter(({ error }) => error !== '').length
  const removed = peers.reduce((sum, { blocks }) => sum + blocks, 0)
  const ran = peers.filter(({ error, blocks }) => error === '' || blocks > 0).length
  const result = `${t.done(removed, ran)} ${failed === 0 ? '' : t.incomplete(failed)}`
  const results = peers.map(
    ({ peer, peername, blocks, error }): PeerResult => ({
      ...{ peer, name: peername || peerNameIn(overview, peer) },
      outcome: error === '' ? 'ok' : 'error',
      detail: error === '' ? t.removed(blocks) : <PeerError error={error} />,
    }),
  )
  return (
    <Panel title={t.title} more={<JobButton job={job} name={t.start} start={() => setAsking(true)} />}>
      <div class="tool">
        <p>{t.text}</p>
        {state && (
          <JobStatus state={state} words={t} text={job.isRunning ? t.progress : result} isFaulty={failed > 0} />
        )}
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
