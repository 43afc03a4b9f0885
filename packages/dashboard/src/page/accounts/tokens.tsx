import type { AccessToken, NewAccessToken } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { ago } from '../../format.ts'
import { Badge, Empty, Panel, TableHead } from '../components.tsx'
import { Pending } from '../pending.tsx'
import { usePolled } from '../poll.ts'
import { server } from '../server.ts'
import { texts } from '../texts.ts'
import { accountTexts } from './texts.ts'
import { CreateToken, NewToken, RevokeToken } from './token-forms.tsx'

const t = accountTexts.tokens
const POLL_MS = 5_000
/** Maximum number of expired and revoked tokens that are listed. */
const MAX_INACTIVE = 5

const statusOf = ({ revokedAt, expiresAt = Number.POSITIVE_INFINITY }: AccessToken) =>
  revokedAt !== undefined ? 'revoked' : expiresAt <= Date.now() ? 'expired' : 'active'

const TokenRow = ({ token, onRevoke }: { token: AccessToken; onRevoke: () => void }) => {
  const status = statusOf(token)
  const name = token.label || token.id
  return (
    <tr>
      <th scope="row">
        {name}
        {token.label !== '' && <small class="mono">{token.id}</small>}
      </th>
      <td>
        <Badge level={status === 'active' ? 'ok' : 'none'}>{t[status]}</Badge>
      </td>
      <td>{token.scopes.join(', ')}</td>
      <td class="wide">
        <small>{ago(token.createdAt)}</small>
      </td>
      <td data-label={t.expires}>
        <small>{token.expiresAt === undefined ? texts.pins.never : ago(token.expiresAt)}</small>
      </td>
      <td class="buttons">
        {status === 'active' && (
          <button type="button" class="button danger" aria-label={t.revokeOne(name)} onClick={onRevoke}>
            {t.revoke}
          </button>
        )}
      </td>
    </tr>
  )
}

export const Tokens = ({ account }: { account: string }) => {
  const { value, error, refresh } = usePolled((signal) => server.tokens({ account, signal }), POLL_MS)
  const [isCreating, setCreating] = useState(false)
  const [created, setCreated] = useState<NewAccessToken | undefined>(undefined)
  const [revoking, setRevoking] = useState<AccessToken | undefined>(undefined)
  const close = () => {
    setCreating(false)
    setRevoking(undefined)
    refresh()
  }
  const newest = value?.toSorted((a, b) => b.createdAt - a.createdAt) ?? []
  const inactive = newest.filter((token) => statusOf(token) !== 'active')
  const listed = [...newest.filter((token) => statusOf(token) === 'active'), ...inactive.slice(0, MAX_INACTIVE)]
  return (
    <Panel
      title={t.title}
      more={
        <button type="button" class="button" onClick={() => setCreating(true)}>
          {t.create}
        </button>
      }
    >
      {value === undefined && <Pending error={error} />}
      {value?.length === 0 && <Empty>{t.none}</Empty>}
      {listed.length > 0 && (
        <table class="records">
          <TableHead names={[t.label, t.status, t.scopes, t.created, t.expires, t.actions]} />
          <tbody>
            {listed.map((token) => (
              <TokenRow key={token.id} token={token} onRevoke={() => setRevoking(token)} />
            ))}
          </tbody>
        </table>
      )}
      {inactive.length > MAX_INACTIVE && <Empty>{t.moreInactive(inactive.length - MAX_INACTIVE)}</Empty>}
      {isCreating && <CreateToken account={account} onCreated={setCreated} onClose={close} />}
      {created && !isCreating && <NewToken token={created} onClose={() => setCreated(undefined)} />}
      {revoking && <RevokeToken token={revoking} onClose={close} />}
    </Panel>
  )
}
