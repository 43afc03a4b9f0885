import type { AccessToken, NewAccessToken, NewS3Key } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { ago, bytes } from '../../format.ts'
import { Badge, Empty, Panel, TableHead } from '../components.tsx'
import { Pending } from '../pending.tsx'
import { usePolled } from '../poll.ts'
import { server } from '../server.ts'
import { texts } from '../texts.ts'
import { may, viewer } from '../viewer.ts'
import { accountTexts } from './texts.ts'
import { CreateToken, CreateUploadToken, NewToken, RevokeToken } from './token-forms.tsx'
import { statusOf, tokenList } from './token-list.ts'

const { tokens: t, s3Keys: k, uploadTokens: u } = accountTexts
const POLL_MS = 5_000

const TokenRow = ({
  token,
  parent,
  onRevoke,
}: {
  token: AccessToken
  parent: string | undefined
  onRevoke: () => void
}) => {
  const status = statusOf(token, Date.now())
  const name = token.label || token.id
  return (
    <tr>
      <th scope="row">
        {name}
        {token.label !== '' && <small class="mono">{token.id}</small>}
        {token.accessKeyId !== undefined && <small>{k.mark(token.accessKeyId)}</small>}
        {parent !== undefined && <small>{t.parent(parent)}</small>}
        {token.id === viewer.value?.token?.id && <small>{t.current}</small>}
      </th>
      <td>
        <Badge level={status === 'active' ? 'ok' : 'none'}>{t[status]}</Badge>
      </td>
      <td class="rest">
        {token.maxBytes === undefined ? token.scopes.join(', ') : u.allows(bytes(token.maxBytes), token.mayPublish)}
      </td>
      <td class="wide">
        <small>{ago(token.createdAt)}</small>
      </td>
      <td class="half" data-label={t.lastUsed}>
        <small>{token.lastUsedAt === undefined ? t.noUse : ago(Math.min(token.lastUsedAt, Date.now()))}</small>
      </td>
      <td class="half" data-label={t.expires}>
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

export const Tokens = ({ account, title }: { account: string; title: string }) => {
  const { value, error, refresh } = usePolled((signal) => server.tokens({ account, signal }), POLL_MS)
  const [creating, setCreating] = useState<'token' | 's3' | 'upload' | undefined>(undefined)
  const [created, setCreated] = useState<NewAccessToken | NewS3Key | undefined>(undefined)
  const [revoking, setRevoking] = useState<AccessToken | undefined>(undefined)
  const close = () => {
    setCreating(undefined)
    setRevoking(undefined)
    refresh()
  }
  const { listed, moreActive, moreInactive } = tokenList(value ?? [], Date.now())
  const parentOf = ({ parent }: AccessToken) => parent && (value?.find(({ id }) => id === parent)?.label || parent)
  return (
    <Panel
      title={title}
      class="tokens"
      more={
        <div class="actions">
          <button type="button" class="button" onClick={() => setCreating('token')}>
            {t.create}
          </button>
          <button type="button" class="button" onClick={() => setCreating('s3')}>
            {k.create}
          </button>
          {may('add') && (
            <button type="button" class="button" onClick={() => setCreating('upload')}>
              {u.create}
            </button>
          )}
        </div>
      }
    >
      {value === undefined && <Pending error={error} />}
      {value?.length === 0 && <Empty>{t.none}</Empty>}
      {listed.length > 0 && (
        <table class="records">
          <TableHead names={[t.label, t.status, t.scopes, t.created, t.lastUsed, t.expires, t.actions]} />
          <tbody>
            {listed.map((token) => (
              <TokenRow key={token.id} token={token} parent={parentOf(token)} onRevoke={() => setRevoking(token)} />
            ))}
          </tbody>
        </table>
      )}
      {moreActive > 0 && <Empty>{t.moreActive(moreActive)}</Empty>}
      {moreInactive > 0 && <Empty>{t.moreInactive(moreInactive)}</Empty>}
      {(creating === 'token' || creating === 's3') && (
        <CreateToken account={account} isS3Key={creating === 's3'} onCreated={setCreated} onClose={close} />
      )}
      {creating === 'upload' && <CreateUploadToken account={account} onCreated={setCreated} onClose={close} />}
      {created && creating === undefined && <NewToken token={created} onClose={() => setCreated(undefined)} />}
      {revoking && (
        <RevokeToken
          token={revoking}
          hasChildren={value?.some(({ parent }) => parent === revoking.id) ?? false}
          onClose={close}
        />
      )}
    </Panel>
  )
}
