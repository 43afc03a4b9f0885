import type { ClusterOverview, Verdict } from '@cluster/interface'
import { useContext, useState } from 'preact/hooks'
import { ago } from '../format.ts'
import { Badge, Empty, Panel } from './components.tsx'
import { ErrorMessage } from './error-message.tsx'
import { Message } from './message.tsx'
import { useFollowed } from './poll.ts'
import { PinExamples } from './replicas.tsx'
import { longRunningClient } from './server.ts'
import { IsCurrent } from './staleness.tsx'
import { texts } from './texts.ts'

const t = texts.check
/**
 * Largest pinset for which the safe-to-stop check runs automatically. For a larger one the user must start it, because
 * the check makes every peer list all of its IPFS pins.
 */
export const AUTOMATIC_MAX = 20_000

const Reasons = ({ reasons, pins }: Verdict) => (
  <>
    {reasons.map((reason) => (
      <p key={reason}>
        <Message text={reason} />
      </p>
    ))}
    <PinExamples {...pins} />
  </>
)

const VerdictRow = ({ question, isOutdated, ...verdict }: Verdict & { question: string; isOutdated: boolean }) => {
  const answer = verdict.isSafe ? t.yes : t.no
  return (
    <>
      <dt>{question}</dt>
      <dd>
        <Badge level={isOutdated ? 'none' : verdict.isSafe ? 'ok' : 'bad'}>
          {isOutdated ? t.outdated(answer) : answer}
        </Badge>
        <Reasons {...verdict} />
      </dd>
    </>
  )
}

interface CheckProps {
  readonly peer: string
  readonly overview: ClusterOverview
}

/** Changes when any peer fails, recovers or changes state, which voids a check. */
const situationOf = ({ peer, overview }: CheckProps): string =>
  `${peer} ${overview.peers.map((each) => [each.peer, each.state, each.error === '', each.ipfsError === ''])}`

/** Changes when replicas come or go, which they also do while the pinset stays the same. */
const progressOf = ({ pins, replicas, peers }: ClusterOverview): string =>
  JSON.stringify([pins, replicas, peers.map(({ work }) => work && { ...work, oldest: undefined })])

const useCheck = ({ peer, overview }: CheckProps) =>
  useFollowed((signal) => longRunningClient.peerCheck(peer, { signal }), {
    key: situationOf({ peer, overview }),
    facts: progressOf(overview),
    isOnRequest: overview.pins > AUTOMATIC_MAX,
  })

const Verdicts = (props: CheckProps) => {
  const { value, error, isOutdated, receivedAt } = useCheck(props)
  if (error !== undefined) return <ErrorMessage class="empty" summary={t.failed} error={error} />
  if (value === undefined) return <Empty>{t.running}</Empty>
  return (
    <dl class="facts verdicts">
      <VerdictRow question={t.stop} isOutdated={isOutdated} {...value.stop} />
      <VerdictRow question={t.wipe} isOutdated={isOutdated} {...value.wipe} />
      <dt>{t.checked}</dt>
      <dd>{ago(receivedAt)}</dd>
    </dl>
  )
}

/** Shows whether a peer is safe to stop or wipe. */
export const PeerCheckPanel = (props: CheckProps) => {
  const situation = situationOf(props)
  const [requested, setRequested] = useState({ situation: '', times: 0 })
  const isShown = props.overview.pins <= AUTOMATIC_MAX || requested.situation === situation
  const isCurrent = useContext(IsCurrent)
  const button = isCurrent && (
    <button type="button" class="button" onClick={() => setRequested({ situation, times: requested.times + 1 })}>
      {isShown ? t.again : t.run}
    </button>
  )
  return (
    <Panel title={t.title} more={button}>
      {isCurrent && isShown ? (
        <Verdicts key={requested.times} {...props} />
      ) : (
        <Empty>{isCurrent ? t.onRequest : t.unknown}</Empty>
      )}
    </Panel>
  )
}

/** Says what stopping a peer would cost, in a dialog that prepares a stop. */
export const StopCheck = (props: CheckProps) => {
  const { value, error, isOutdated } = useCheck(props)
  if (error !== undefined) return <ErrorMessage class="plan warn" summary={t.failed} error={error} />
  const isUnsafe = value?.stop.isSafe === false
  return (
    <div class={isUnsafe ? 'plan bad' : 'plan'} role="status">
      {isUnsafe ? (
        <>
          <b>{t.unsafeToStop}</b>
          <Reasons {...value.stop} />
        </>
      ) : value === undefined ? (
        t.running
      ) : (
        `${t.stop}: ${isOutdated ? t.outdated(t.yes) : t.yes}.`
      )}
    </div>
  )
}
