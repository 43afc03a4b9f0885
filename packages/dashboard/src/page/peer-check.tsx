import type { ClusterOverview, Verdict } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { ago } from '../format.ts'
import { Badge, Empty, Panel } from './components.tsx'
import { ErrorMessage } from './error-message.tsx'
import { Message } from './message.tsx'
import { useOnce } from './once.ts'
import { PinExamples } from './replicas.tsx'
import { longRunningClient } from './server.ts'
import { texts } from './texts.ts'

const t = texts.check
/**
 * Largest pinset for which the safe-to-stop check runs automatically. For a larger one the user must start it, because
 * the check makes every peer list all of its IPFS pins.
 */
export const AUTOMATIC_MAX = 20_000

const VerdictRow = ({ question, isSafe, reasons, pins }: Verdict & { question: string }) => (
  <>
    <dt>{question}</dt>
    <dd>
      <Badge level={isSafe ? 'ok' : 'bad'}>{isSafe ? t.yes : t.no}</Badge>
      {reasons.map((reason) => (
        <p key={reason}>
          <Message text={reason} />
        </p>
      ))}
      <PinExamples {...pins} />
    </dd>
  </>
)

const Verdicts = ({ peer }: { peer: string }) => {
  const { value, error } = useOnce(
    async (signal) => ({ ...(await longRunningClient.peerCheck(peer, { signal })), at: Date.now() }),
    peer,
  )
  if (error !== undefined) return <ErrorMessage class="empty" summary={t.failed} error={error} />
  if (value === undefined) return <Empty>{t.running}</Empty>
  return (
    <dl class="facts verdicts">
      <VerdictRow question={t.stop} {...value.stop} />
      <VerdictRow question={t.wipe} {...value.wipe} />
      <dt>{t.checked}</dt>
      <dd>{ago(value.at)}</dd>
    </dl>
  )
}

/**
 * Shows whether a peer is safe to stop or wipe. The result is discarded when any peer fails, recovers or changes state.
 */
export const PeerCheckPanel = ({ peer, overview }: { peer: string; overview: ClusterOverview }) => {
  const peers = overview.peers.map((each) => [each.peer, each.state, each.error === '', each.ipfsError === ''])
  const situation = `${peer} ${peers.join()}`
  const [requested, setRequested] = useState({ situation: '', times: 0 })
  const isShown = overview.pins <= AUTOMATIC_MAX || requested.situation === situation
  const button = (
    <button type="button" class="button" onClick={() => setRequested({ situation, times: requested.times + 1 })}>
      {isShown ? t.again : t.run}
    </button>
  )
  return (
    <Panel title={t.title} more={button}>
      {isShown ? <Verdicts key={`${situation} ${requested.times}`} peer={peer} /> : <Empty>{t.onRequest}</Empty>}
    </Panel>
  )
}
