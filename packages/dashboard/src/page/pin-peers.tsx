import {
  isEverywhere,
  type PeerExplanation,
  type PeerId,
  type PinExplanation,
  type PinsetCheck,
  PinType,
  STATUS_NAMES,
  TrackerStatus,
} from '@cluster/interface'
import { useState } from 'preact/hooks'
import { ago, bytes, number, peerName } from '../format.ts'
import { Badge, Panel } from './components.tsx'
import { ErrorMessage } from './error-message.tsx'
import { Message } from './message.tsx'
import { pinTexts } from './pin-texts.ts'
import { type Level, levelOf } from './replica-status.ts'
import { to } from './route.ts'
import { texts } from './texts.ts'

const t = pinTexts.peers
/** Number of peers listed until the user asks for all. */
const MAX_LISTED = 8
const WORST_FIRST: readonly Level[] = ['bad', 'warn', 'busy', 'ok', 'none']

const progressOf = ({ tracker }: PeerExplanation): string | undefined => {
  const { blocks, bytes: read, blockRate } = tracker?.operation ?? {}
  if (blocks === undefined) return undefined
  const rate = blockRate === undefined ? '' : texts.pin.rate(number(Math.round(blockRate)))
  return texts.pin.progress(number(blocks), read === undefined ? '' : bytes(read), rate)
}

function attemptsOf({ tracker }: PeerExplanation): string | undefined {
  const { attempts = 0, nextTryAt } = tracker?.operation ?? {}
  if (nextTryAt === undefined) return attempts > 1 ? t.attempts(attempts) : undefined
  const seconds = Math.ceil((nextTryAt - Date.now()) / 1000)
  return `${t.attempts(attempts)}, ${t.nextRetry(seconds > 90 ? ago(nextTryAt) : t.inSeconds(seconds))}`
}

/** The peer words its fixes for ipfs-cluster-ctl. */
const fixOf = ({ fix }: PeerExplanation): string =>
  texts.pin.fix(fix.replace('--origins', t.origins).replace('run `recover CID`', t.recover))

const Problem = (peer: PeerExplanation) => (
  <>
    {peer.cause !== '' && (
      <ErrorMessage
        error={peer.cause}
        summary={peer.status === TrackerStatus.clusterError ? t.unreachable : undefined}
      />
    )}
    {peer.cause === '' && progressOf(peer) && <span>{progressOf(peer)}</span>}
    {attemptsOf(peer) && <b>{attemptsOf(peer)}</b>}
    {peer.fix !== '' && (
      <small>
        <Message text={fixOf(peer)} />
      </small>
    )}
  </>
)

const Holds = ({ holds = [] }: PeerExplanation) => (
  <>
    {holds.map(({ reason, cause, until, fix }) => (
      <small key={reason}>
        <Message text={`${t.stored(cause, until === undefined ? undefined : ago(until))} ${t.toFree(fix)}`} />
      </small>
    ))}
  </>
)

/** The status of a pin on each peer, problems first. */
export const PinPeers = (props: Pick<PinExplanation, 'pin' | 'peers'> & { inMaintenance: ReadonlySet<PeerId> }) => {
  const [showsAll, setShowsAll] = useState(false)
  const { pin } = props
  // Without allocations, the reason is a property of the pin, and the same for every peer.
  const common = pin === undefined || pin.type === PinType.meta || isEverywhere(pin) ? props.peers[0] : undefined
  const rows = props.peers
    .map((peer) => {
      const isDown = peer.status === TrackerStatus.clusterError
      const isExcused = isDown && props.inMaintenance.has(peer.peer)
      const level = isExcused || (isDown && !peer.allocated) ? 'none' : levelOf(peer.status)
      return { peer, isExcused, level, name: peerName(peer.peer, peer.peername) }
    })
    .sort(
      (a, b) =>
        WORST_FIRST.indexOf(a.level) - WORST_FIRST.indexOf(b.level) ||
        Number(b.peer.allocated) - Number(a.peer.allocated) ||
        a.name.localeCompare(b.name, 'en', { numeric: true }),
    )
  return (
    <>
      {common && (
        <p class="note">
          <Message text={t.allocation(common.allocation)} />
        </p>
      )}
      <ul class="holders">
        {(showsAll ? rows : rows.slice(0, MAX_LISTED)).map(({ peer, isExcused, level, name }) => (
          <li key={peer.peer} class="holder">
            <a href={to(['peers', peer.peer])}>{name}</a>
            <Badge level={level}>
              {isExcused
                ? texts.peer.states.maintenance
                : (texts.status[STATUS_NAMES[peer.status]] ?? STATUS_NAMES[peer.status])}
            </Badge>
            <div>
              {isExcused ? peer.allocated && t.maintenance : <Problem {...peer} />}
              <Holds {...peer} />
              {common === undefined && (
                <small>
                  <Message text={t.allocation(peer.allocation)} />
                </small>
              )}
            </div>
          </li>
        ))}
      </ul>
      {rows.length > MAX_LISTED && (
        <p class="more">
          <button type="button" class="link-like" onClick={() => setShowsAll(!showsAll)}>
            {showsAll ? t.showFewer : t.showAll(rows.length)}
          </button>
        </p>
      )}
    </>
  )
}

function findingOf({ peer, peername, faults, error, malformed, notChecked, pending }: PinsetCheck) {
  const { fault, repairing, noCopy, incomplete, pending: isPinning } = pinTexts.verify
  const name = peerName(peer, peername)
  const why = error || notChecked?.examples[0]?.why
  const isLost = faults.some(({ hasCopy }) => hasCopy === false)
  const damage = isLost ? noCopy : faults.every(({ hasCopy }) => hasCopy) ? repairing : fault
  if (faults.length > 0) return { summary: damage(name), error: faults.map(({ why }) => why).join('\n') }
  if (malformed) return { summary: pinTexts.verify.malformed(name), error: malformed.examples[0]?.why ?? '' }
  if (why) return { summary: incomplete(name), error: why }
  return pending > 0 ? { summary: isPinning(name), error: '' } : undefined
}

/** The result of verifying one pin: the intact replicas in one line, and each other peer on its own. */
export const Verification = ({ checks }: { checks: readonly PinsetCheck[] }) => {
  const intact = checks.filter((check) => check.pins > 0 && findingOf(check) === undefined)
  const read = bytes(intact.reduce((sum, check) => sum + check.bytes, 0))
  return (
    <Panel title={pinTexts.verify.title}>
      <div class="result" role="status">
        <p>{intact.length === 0 ? pinTexts.verify.none : pinTexts.verify.intact(intact.length, read)}</p>
        {checks.map((check) => {
          const finding = findingOf(check)
          return finding && <ErrorMessage key={check.peer} class="banner" {...finding} />
        })}
      </div>
    </Panel>
  )
}
