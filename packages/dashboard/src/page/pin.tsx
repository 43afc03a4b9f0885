import {
  type ClusterOverview,
  errorText,
  millisOf,
  ownPinOf,
  type PeerExplanation,
  type Pin,
  requestersOf,
  STATUS_NAMES,
  withoutRequesters,
} from '@cluster/interface'
import { useEffect, useState } from 'preact/hooks'
import { Requesters } from './accounts/requesters.tsx'
import { accountTexts } from './accounts/texts.ts'
import { changes, onChange, type SeenChange, timeOf } from './changes.ts'
import { Badge, Empty, Icon, Panel } from './components.tsx'
import { Content } from './content.tsx'
import { ActionButton, CopyButton } from './controls.tsx'
import { FormDialog } from './form-dialog.tsx'
import { ago, bytes, dateTime, number, peerName, short } from './format.ts'
import { recover, unpin } from './pin-actions.ts'
import { PinForm } from './pin-form.tsx'
import { usePolled } from './poll.ts'
import { levelOf, replicaStatusOf } from './replica-status.ts'
import { ReplicaBadge } from './replicas.tsx'
import { to } from './route.ts'
import { server } from './server.ts'
import { texts } from './texts.ts'
import { VersionForm } from './version-form.tsx'

const t = texts.pin
const EXPLAIN_MS = 3_000

const progressOf = ({ tracker }: PeerExplanation): string | undefined => {
  const { blocks, bytes: read, blockRate } = tracker?.operation ?? {}
  if (blocks === undefined) return undefined
  const rate = blockRate === undefined ? '' : t.rate(number(Math.round(blockRate)))
  return t.progress(number(blocks), read === undefined ? '' : bytes(read), rate)
}

const PeerRow = (peer: PeerExplanation) => (
  <li class="holder">
    <a href={to(['peers', peer.peer])}>{peerName(peer.peer, peer.peername)}</a>
    <Badge level={levelOf(peer.status)}>{texts.status[STATUS_NAMES[peer.status]] ?? STATUS_NAMES[peer.status]}</Badge>
    <span>
      {peer.cause !== '' && <b>{peer.cause}</b>}
      {peer.fix !== '' && <span>{t.fix(peer.fix)}</span>}
      {peer.cause === '' && progressOf(peer) && <span>{progressOf(peer)}</span>}
      <small>{peer.allocation}</small>
    </span>
  </li>
)

const byName = (peers: readonly PeerExplanation[]): readonly PeerExplanation[] =>
  peers.toSorted((a, b) => a.peername.localeCompare(b.peername, 'en', { numeric: true }))

const replicationText = ({ replicationFactorMin: min, replicationFactorMax: max }: Pin): string =>
  min < 0 ? t.everywhere : min === max ? texts.counts.replicas(min) : t.between(min, max)

const Options = ({ pin, size }: { pin: Pin; size: number | undefined }) => (
  <dl class="facts">
    {requestersOf(pin).length > 0 && (
      <>
        <dt>{accountTexts.pin.requestedBy}</dt>
        <dd>
          <Requesters pin={pin} />
        </dd>
      </>
    )}
    <dt>{t.size}</dt>
    <dd>{size === undefined ? t.sizeUnknown : bytes(size)}</dd>
    <dt>{t.replicationFactor}</dt>
    <dd>{replicationText(pin)}</dd>
    <dt>{t.mode}</dt>
    <dd>{t.modes[pin.mode]}</dd>
    <dt>{t.created}</dt>
    <dd>{pin.timestamp === undefined ? '–' : dateTime(millisOf(pin.timestamp))}</dd>
    <dt>{t.expires}</dt>
    <dd>
      {pin.expireAt === undefined ? t.never : `${dateTime(millisOf(pin.expireAt))} (${ago(millisOf(pin.expireAt))})`}
    </dd>
    {pin.pinUpdate && (
      <>
        <dt>{t.updateOf}</dt>
        <dd>
          <a class="mono" href={to(['pins', pin.pinUpdate])}>
            {short(pin.pinUpdate, 14, 8)}
          </a>
        </dd>
      </>
    )}
    {Object.entries(withoutRequesters(pin).metadata).map(([key, value]) => (
      <>
        <dt key={key}>{key}</dt>
        <dd>{value}</dd>
      </>
    ))}
  </dl>
)

/**
 * Returns the changes to a pin that were seen since the page was opened. If the pin was created earlier, the result
 * also has an entry for the creation, with the pin's timestamp as its time.
 */
function historyOf(cid: string, pin: Pin | undefined): readonly SeenChange[] {
  const seen = changes.value.filter(
    ({ change }) => change.type !== 'replaced' && (change.type === 'pin' ? change.pin.cid : change.cid) === cid,
  )
  if (pin === undefined || seen.some(({ change }) => change.type === 'pin')) return seen
  return [...seen, { change: { type: 'pin', index: 0, pin }, seenAt: undefined }]
}

const History = ({ cid, pin }: { cid: string; pin: Pin | undefined }) => {
  const own = historyOf(cid, pin)
  return (
    <Panel title={t.history}>
      {own.length === 0 ? (
        <Empty>{t.noHistory}</Empty>
      ) : (
        <ul class="feed">
          {own.map((seen) => {
            const time = timeOf(seen)
            return (
              <li key={`${seen.change.index} ${time}`}>
                {texts.change[seen.change.type]}
                <time>{time === undefined ? t.before : ago(time)}</time>
              </li>
            )
          })}
        </ul>
      )}
    </Panel>
  )
}

const UnpinDialog = ({ pin, onClose }: { pin: Pin; onClose: () => void }) => {
  const accounts = requestersOf(pin).join(', ')
  return (
    <FormDialog
      title={texts.pins.unpinTitle(1)}
      action={texts.pins.unpin}
      kind="danger"
      run={() => unpin(pin.cid)}
      onClose={onClose}
    >
      <p>{accounts === '' ? texts.pins.unpinText : accountTexts.pin.unpinText(accounts)}</p>
    </FormDialog>
  )
}

export const PinPage = ({ cid, overview }: { cid: string; overview: ClusterOverview }) => {
  const request = (signal: AbortSignal) =>
    Promise.all([server.explain(cid, { signal }), server.status(cid, { signal })])
  const { value, error, refresh } = usePolled(request, EXPLAIN_MS, cid)
  const [dialog, setDialog] = useState<'change' | 'version' | 'unpin' | undefined>(undefined)
  useEffect(() => onChange(refresh), [refresh])
  const back = (
    <a class="back" href={to(['pins'])}>
      <Icon name="back" />
      {texts.nav.pins}
    </a>
  )
  if (value === undefined)
    return (
      <>
        {back}
        <p class={error === undefined ? 'empty' : 'banner'}>{error === undefined ? texts.loading : errorText(error)}</p>
      </>
    )
  const [{ pin, peers }, status] = value
  const summary = replicaStatusOf(status)
  const own = pin && ownPinOf(pin)
  const name = pin?.name || short(cid, 14, 8)
  return (
    <>
      {back}
      <div class="heading">
        <div class="what">
          <h1>{name}</h1>
          <span class="mono">
            {cid} <CopyButton text={cid} name={t.copyCid} />
          </span>
        </div>
        <div class="actions">
          {pin && <ActionButton run={() => recover([cid]).then(refresh)}>{texts.pins.recover}</ActionButton>}
          {own && (
            <>
              <button type="button" class="button" onClick={() => setDialog('change')}>
                {t.edit}
              </button>
              <button type="button" class="button" onClick={() => setDialog('version')}>
                {texts.version.open}
              </button>
              <button type="button" class="button danger" onClick={() => setDialog('unpin')}>
                {texts.pins.unpin}
              </button>
            </>
          )}
        </div>
      </div>
      {pin === undefined && <p class="banner">{t.notPinned}</p>}
      {pin && !own && <p class="banner calm">{accountTexts.pin.onlyRequests}</p>}
      <Panel title={t.statusByPeer} more={pin && <ReplicaBadge {...summary} />}>
        <ul class="holders">
          {byName(peers).map((peer) => (
            <PeerRow key={peer.peer} {...peer} />
          ))}
        </ul>
      </Panel>
      {summary.isAvailable && pin && <Content key={cid} cid={cid} name={pin.name} />}
      <div class="columns">
        {pin && (
          <Panel title={t.options}>
            <Options pin={pin} size={status.size} />
          </Panel>
        )}
        <History cid={cid} pin={pin} />
      </div>
      {dialog === 'change' && own && <PinForm pin={own} overview={overview} onClose={() => setDialog(undefined)} />}
      {dialog === 'version' && <VersionForm cid={cid} onClose={() => setDialog(undefined)} />}
      {dialog === 'unpin' && pin && <UnpinDialog pin={pin} onClose={() => setDialog(undefined)} />}
    </>
  )
}
