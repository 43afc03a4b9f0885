import {
  ADMIN_ACCOUNT,
  type ClusterOverview,
  millisOf,
  type Pin,
  type PinsetCheck,
  PinType,
  type PinViews,
  pinMarks,
  pinViews,
} from '@cluster/interface'
import { type ComponentChildren, Fragment } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { ago, bytes, dateTime, short } from '../format.ts'
import { Requesters } from './accounts/requesters.tsx'
import { accountTexts } from './accounts/texts.ts'
import { onChange } from './changes.ts'
import { Icon, Panel } from './components.tsx'
import { Content } from './content.tsx'
import { isPathSegment } from './content-path.ts'
import { ActionButton, CopyButton } from './controls.tsx'
import { EditPin } from './edit-forms.tsx'
import { FormDialog } from './form-dialog.tsx'
import { Gateway } from './gateway.tsx'
import { PinHistory } from './history.tsx'
import { NamedPins, useNamedPins } from './named-pins.tsx'
import { Pending } from './pending.tsx'
import { nameOf, recover, unpin } from './pin-actions.ts'
import { PinPeers, Verification } from './pin-peers.tsx'
import { pinTexts } from './pin-texts.ts'
import { type EditableOptions, enteredMetadata } from './pin-values.ts'
import { usePolled } from './poll.ts'
import { peersInMaintenance, replicaStatusOf } from './replica-status.ts'
import { ReplicaBadge } from './replicas.tsx'
import { go, route, to } from './route.ts'
import type { Choice } from './selection.ts'
import { longRunningClient, server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.pin
const EXPLAIN_MS = 3_000

const replicationText = ({ replicationFactorMin: min, replicationFactorMax: max }: Pin): string =>
  min < 0 ? t.everywhere : min === max ? texts.counts.replicas(min) : t.between(min, max)

/** The built-in account only stores the administrators' versions, and is not shown. */
const accountsIn = (requesters: readonly string[]) => requesters.filter((name) => name !== ADMIN_ACCOUNT)

/** What the cluster's own metadata tells a user, followed by the user's. */
function factsOf(pin: Pin): readonly (readonly [label: string, text: string])[] {
  const { fileName, savedFrom, loss, resolvedFrom } = pinMarks(pin)
  const { marks, edit } = pinTexts
  const facts = [
    [edit.fileName, fileName === pin.name ? undefined : fileName],
    [marks.savedFrom, savedFrom],
    [marks.loss, loss],
    [marks.resolvedFrom, resolvedFrom],
  ] as const
  return [...facts.flatMap(([label, text]) => (text ? [[label, text] as const] : [])), ...enteredMetadata(pin)]
}

const Options = ({ effective: pin, requesters, size }: PinViews & { size: number | undefined }) => (
  <dl class="facts options">
    {accountsIn(requesters).length > 0 && (
      <>
        <dt>{accountTexts.pin.requestedBy}</dt>
        <dd>
          <Requesters cid={pin.cid} accounts={accountsIn(requesters)} />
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
    {pin.origins.length > 0 && (
      <>
        <dt>{texts.form.origins}</dt>
        <dd class="mono">{pin.origins.join('\n')}</dd>
      </>
    )}
    {factsOf(pin).map(([label, text], i) => (
      <Fragment key={i}>
        <dt>{label}</dt>
        <dd>{text}</dd>
      </Fragment>
    ))}
  </dl>
)

const UnpinDialog = ({ requesters, choice, onClose }: PinViews & { choice: Choice; onClose: () => void }) => {
  const accounts = accountsIn(requesters).join(', ')
  return (
    <FormDialog
      title={texts.pins.unpinTitle(1)}
      action={texts.pins.unpin}
      kind="danger"
      run={() => unpin([choice])}
      onClose={onClose}
    >
      <p>{accounts === '' ? texts.pins.unpinText : accountTexts.pin.unpinText(accounts)}</p>
      {requesters.includes(ADMIN_ACCOUNT) && <p>{pinTexts.named.unpin}</p>}
      <ul class="plain-list">
        <li>{nameOf(choice)}</li>
      </ul>
    </FormDialog>
  )
}

/** The open folder is part of the URL, so that the browser's Back button leaves it. */
function placeIn(cid: string) {
  const names = route.value.query.get('path')?.split('/') ?? []
  return {
    path: [cid, ...(names.every(isPathSegment) ? names : [])],
    onOpen: (path: readonly string[]) => go(to(['pins', cid], { name: askedName(), path: path.slice(1).join('/') })),
  }
}

const askedName = () => route.value.query.get('name') ?? undefined

/** What Edit and Unpin apply to, of the administrators' plain pin and versions: the one that the link has named. */
function ownPinIn(cid: string, plain: Pin | undefined, versions: readonly EditableOptions[] = []) {
  const all = [...(plain?.name ? [plain] : []), ...versions]
  const options = all.find(({ name }) => name === askedName()) ?? all[0] ?? plain
  // A plain pin without a name is listed under that of a version.
  const hasPlainPin = !plain?.name || plain.name === options?.name
  const hasVersions = versions.length > 0
  // The CID alone selects a plain pin, even if someone has just renamed it.
  return options && { options, hasVersions, choice: { cid, name: options.name, hasPlainPin, isOnlyName: !hasVersions } }
}

/**
 * Shows its children from the first time that a peer can serve the content. After any edit, even that of sharing, each
 * replica is unconfirmed until its peer has pinned it again, which must not close a dialog or a preview.
 */
const OnceAvailable = ({ isAvailable, children }: { isAvailable: boolean; children: ComponentChildren }) => {
  const wasAvailable = useRef(false)
  wasAvailable.current ||= isAvailable
  return wasAvailable.current ? children : null
}

export const PinPage = ({ cid, overview }: { cid: string; overview: ClusterOverview }) => {
  const request = (signal: AbortSignal) =>
    Promise.all([server.explain(cid, { signal }), server.status(cid, { signal })])
  const { value, error, refresh } = usePolled(request, EXPLAIN_MS, cid)
  const views = value?.[0].pin && pinViews(value[0].pin)
  const named = useNamedPins(views)
  const [dialog, setDialog] = useState<'change' | 'unpin' | undefined>(undefined)
  const [verified, setVerified] = useState<{ cid: string; checks: readonly PinsetCheck[] } | undefined>(undefined)
  const verify = async () => {
    setVerified(undefined)
    setVerified({ cid, checks: await Array.fromAsync(longRunningClient.verify({ cid })) })
  }
  // Each request queries every peer, so ignore the changes of other pins.
  useEffect(
    () =>
      onChange(
        (change) =>
          (change.type === 'replaced' || (change.type === 'pin' ? change.pin : change).cid === cid) && refresh(),
      ),
    [refresh],
  )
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
        <Pending error={error} />
      </>
    )
  const [{ pin, peers }, status] = value
  const inMaintenance = peersInMaintenance(overview)
  const summary = replicaStatusOf(status, inMaintenance)
  const own = ownPinIn(cid, views?.own, named.value?.own)
  const close = () => {
    setDialog(undefined)
    refresh()
    named.refresh()
  }
  const name = own?.choice.name || pin?.name || named.value?.names[0]?.name || ''
  return (
    <>
      {back}
      <div class="heading">
        <div class="what">
          <h1>{name || (pin && pinMarks(pin).fileName) || short(cid, 14, 8)}</h1>
          <span class="mono">
            {cid} <CopyButton text={cid} name={t.copyCid} />
          </span>
          <NamedPins {...named} />
        </div>
        <div class="actions">
          {pin && <ActionButton run={() => recover([cid]).then(refresh)}>{texts.pins.recover}</ActionButton>}
          {pin && <ActionButton run={verify}>{pinTexts.verify.run}</ActionButton>}
          {own && (
            <>
              {pin?.type === PinType.data && (
                <button type="button" class="button" onClick={() => setDialog('change')}>
                  {t.edit}
                </button>
              )}
              <button type="button" class="button danger" onClick={() => setDialog('unpin')}>
                {texts.pins.unpin}
              </button>
            </>
          )}
        </div>
      </div>
      {pin === undefined && <p class="banner">{t.notPinned}</p>}
      {views && !own && !views.requesters.includes(ADMIN_ACCOUNT) && (
        <p class="banner calm">{accountTexts.pin.onlyRequests}</p>
      )}
      {verified?.cid === cid && <Verification checks={verified.checks} />}
      <Panel title={t.statusByPeer} more={pin && <ReplicaBadge {...summary} />}>
        <PinPeers pin={pin} peers={peers} inMaintenance={inMaintenance} />
      </Panel>
      {pin && (
        <OnceAvailable key={cid} isAvailable={summary.isAvailable}>
          <Gateway pin={pin} />
          <Content cid={cid} name={pinMarks(own?.options ?? pin).fileName ?? name} place={placeIn(cid)} />
        </OnceAvailable>
      )}
      <div class="columns">
        {views && (
          <Panel title={t.options}>
            <Options {...views} size={status.size} />
          </Panel>
        )}
        <PinHistory cid={cid} pin={pin} />
      </div>
      {dialog === 'change' && own && <EditPin {...own} onClose={close} />}
      {dialog === 'unpin' && views && own && <UnpinDialog {...views} choice={own.choice} onClose={close} />}
    </>
  )
}
