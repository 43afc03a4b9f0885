import { type ClusterOverview, errorText, type Verdict } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { ago } from './format.ts'
import { useOnce } from './once.ts'
import { Badge, Empty, Panel } from './parts.tsx'
import { PinExamples } from './replicas.tsx'
import { patientServer } from './server.ts'
import { texts } from './texts.ts'

const t = texts.check
/** A check makes every peer list the pins of its IPFS. With more pins than this, it runs only when the user asks. */
const AUTOMATIC_MAX = 20_000

const Answer = ({ question, isSafe, reasons, pins }: Verdict & { question: string }) => (
  <>
    <dt>{question}</dt>
    <dd>
      <Badge level={isSafe ? 'ok' : 'bad'}>{isSafe ? t.yes : t.no}</Badge>
      {reasons.map((reason) => (
        <p key={reason}>{reason}</p>
      ))}
      <PinExamples {...pins} />
    </dd>
  </>
)

const Answers = ({ peer }: { peer: string }) => {
  const { value, error } = useOnce(
    async (signal) => ({ ...(await patientServer.peerCheck(peer, { signal })), at: Date.now() }),
    peer,
  )
  if (value === undefined) return <Empty>{error === undefined ? t.running : t.failed(errorText(error))}</Empty>
  return (
    <dl class="facts">
      <Answer question={t.stop} {...value.stop} />
      <Answer question={t.wipe} {...value.wipe} />
      <dt>{t.checked}</dt>
      <dd>{ago(value.at)}</dd>
    </dl>
  )
}

/** Whether a peer can be stopped, and its disk wiped. An answer is dropped when any peer fails, returns or changes its state. */
export const PeerCheckPanel = ({ peer, overview }: { peer: string; overview: ClusterOverview }) => {
  const peers = overview.peers.map((each) => [each.peer, each.state, each.error === '', each.ipfsError === ''])
  const situation = `${peer} ${peers.join()}`
  const [asked, setAsked] = useState({ situation: '', times: 0 })
  const isShown = overview.pins <= AUTOMATIC_MAX || asked.situation === situation
  const button = (
    <button type="button" class="button" onClick={() => setAsked({ situation, times: asked.times + 1 })}>
      {isShown ? t.again : t.run}
    </button>
  )
  return (
    <Panel title={t.title} more={button}>
      {isShown ? <Answers key={`${situation} ${asked.times}`} peer={peer} /> : <Empty>{t.onRequest}</Empty>}
    </Panel>
  )
}
