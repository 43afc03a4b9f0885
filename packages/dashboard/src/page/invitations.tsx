import { type ClusterOverview, errorText, type Invitation, isLoopback, type NewInvitation } from '@cluster/interface'
import { createClient, RestError } from '@cluster/rest-api/client'
import { useEffect, useState } from 'preact/hooks'
import { ago, count, dateTime, peerNameIn } from '../format.ts'
import { Badge, Panel } from './components.tsx'
import { ActionButton, Command, Dialog, Field } from './controls.tsx'
import { ErrorMessage } from './error-message.tsx'
import { FormDialog, textIn } from './form-dialog.tsx'
import { usePolled } from './poll.ts'
import { API, isUnreachable, server, withoutAuthPrompt } from './server.ts'
import { texts } from './texts.ts'
import { viewer } from './viewer.ts'

const t = {
  text: 'An invitation is a token with which a new peer fetches the cluster secret from this peer and joins.',
  create: 'Create invitation',
  ttl: 'Valid for',
  ttls: { '15 minutes': 900_000, '2 hours': 7_200_000, '1 day': 86_400_000, '7 days': 604_800_000 },
  uses: 'Number of peers',
  addresses: 'Addresses (optional)',
  addressesHint:
    'Comma-separated multiaddresses at which the new peer reaches this one. Default: those that it announces.',
  passwordHint: 'The token gives access to the cluster secret, so being logged in is not enough.',
  created: (uses: number, until: string) =>
    `Then start it with ipfs-cluster-service daemon. The token admits ${count(uses, 'peer', 'peers')} until ${until}, while this peer is up. It is shown only once; treat it like the cluster secret.`,
  loopback:
    'The token has only loopback addresses, so other machines cannot use it. Change cluster.listen_multiaddress, or create an invitation with an address.',
  title: 'Invitations',
  states: { open: 'Open', used: 'Used', revoked: 'Revoked', expired: 'Expired' },
  about: (by: string, used: number, uses: number) => `Created by ${by}, used ${used} of ${uses}`,
  usedBy: (names: string) => `Used by ${names}. Revoking does not take the cluster secret back.`,
  expires: (when: string) => `Expires ${when}`,
  closed: (n: number) => count(n, 'earlier invitation', 'earlier invitations'),
  revoke: 'Revoke',
  failed: 'Cannot list the invitations.',
  incomplete: (peers: number) =>
    `The invitations of ${count(peers, 'unreachable peer', 'unreachable peers')} are missing.`,
} as const

/** The API accepts no session cookie for this, so the password is sent with this one request. */
function invite(entered: FormData): Promise<NewInvitation> {
  const auth = { user: String(entered.get('user')), password: String(entered.get('password')) }
  const client = entered.has('password') ? createClient({ host: API.href, auth, transport: withoutAuthPrompt }) : server
  const addresses = textIn(entered, 'addresses').match(/[^\s,]+/g) ?? undefined
  return client.invite({ ttlMs: Number(entered.get('ttl')), uses: Number(entered.get('uses')), addresses })
}

const Created = ({ token, uses, expiresAt, addresses, onClose }: NewInvitation & { onClose: () => void }) => (
  <Dialog title={texts.peers.add} onClose={onClose}>
    <p>{texts.peers.addCommand}</p>
    <Command text={`ipfs-cluster-service init --join ${token}`} copyName={texts.peers.copy} />
    <p>{t.created(uses, dateTime(expiresAt))}</p>
    {addresses.every(isLoopback) && <p class="plan">{t.loopback}</p>}
  </Dialog>
)

export const Invite = ({ onClose }: { onClose: () => void }) => {
  const [outcome] = useState<{ created?: NewInvitation }>({})
  const [created, setCreated] = useState<NewInvitation | undefined>(undefined)
  if (created !== undefined) return <Created {...created} onClose={onClose} />
  const { user, account } = viewer.value ?? {}
  return (
    <FormDialog
      title={texts.peers.add}
      action={t.create}
      run={async (entered) => {
        outcome.created = await invite(entered)
      }}
      describe={(err) => (err instanceof RestError && err.status === 401 ? texts.login.wrong : errorText(err))}
      onClose={() => (outcome.created === undefined ? onClose() : setCreated(outcome.created))}
    >
      <p>{t.text}</p>
      <div class="row">
        <Field name={t.ttl}>
          <select name="ttl">
            {Object.entries(t.ttls).map(([name, ms]) => (
              <option key={name} value={ms}>
                {name}
              </option>
            ))}
          </select>
        </Field>
        <Field name={t.uses}>
          <input name="uses" type="number" min="1" max="1000" defaultValue="1" required />
        </Field>
      </div>
      <Field name={t.addresses} hint={t.addressesHint}>
        <input name="addresses" autocomplete="off" />
      </Field>
      {(user || account) && (
        <>
          <Field name={texts.login.user}>
            <input name="user" autocomplete="username" defaultValue={account ? '' : user} required />
          </Field>
          <Field name={texts.login.password} hint={t.passwordHint}>
            <input name="password" type="password" autocomplete="current-password" required />
          </Field>
        </>
      )}
    </FormDialog>
  )
}

/** The invitations of all peers. The panel is absent if there are none. */
export const Invitations = ({ overview, isAdding }: { overview: ClusterOverview; isAdding: boolean }) => {
  const { value, error, refresh } = usePolled((signal) => server.invitations({ signal }), 20_000)
  useEffect(() => {
    if (!isAdding) refresh()
  }, [isAdding])
  if (error !== undefined && !isUnreachable.value)
    return <ErrorMessage class="banner" summary={t.failed} error={error} />
  if (value === undefined || value.invitations.length === 0) return null
  const nameOf = (peer: string) => peerNameIn(overview, peer)
  const open = value.invitations.filter(({ state }) => state === 'open')
  const closed = value.invitations.filter(({ state }) => state !== 'open')
  const listOf = (invitations: readonly Invitation[]) => (
    <ul class="feed alerts">
      {invitations.toReversed().map(({ id, peer, state, expiresAt, uses, usedBy }) => (
        <li key={id}>
          <div>
            <span>
              <span class="mono">{id}</span> <Badge level={state === 'open' ? 'busy' : 'none'}>{t.states[state]}</Badge>
            </span>
            <small>
              {t.about(nameOf(peer), usedBy.length, uses)}. {state === 'open' && `${t.expires(ago(expiresAt))}. `}
              {usedBy.length > 0 && t.usedBy(usedBy.map(nameOf).join(', '))}
            </small>
          </div>
          {state === 'open' && (
            <ActionButton kind="danger" run={() => server.revokeInvitation(id).then(refresh)}>
              {t.revoke}
            </ActionButton>
          )}
        </li>
      ))}
    </ul>
  )
  return (
    <Panel title={t.title}>
      {open.length > 0 && listOf(open)}
      {closed.length > 0 && (
        <details class="earlier">
          <summary>{t.closed(closed.length)}</summary>
          {listOf(closed)}
        </details>
      )}
      {value.unreachable.length > 0 && <p class="note">{t.incomplete(value.unreachable.length)}</p>}
    </Panel>
  )
}
