import { type AccessToken, type NewAccessToken, type NewS3Key, SCOPES, type Scope } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { dateTime, span } from '../../format.ts'
import { Command, Dialog, Field } from '../controls.tsx'
import { FormDialog, textIn, timeIn } from '../form-dialog.tsx'
import { useOnce } from '../once.ts'
import { API, server } from '../server.ts'
import { texts } from '../texts.ts'
import { FormTimeField } from '../time-field.tsx'
import { may, viewer } from '../viewer.ts'
import { sizeIn } from './quota.ts'
import { serviceUrlOf } from './service-url.ts'
import { accountTexts } from './texts.ts'
import { isUploadToken } from './token-list.ts'

const { tokens: t, s3Keys: k, uploadTokens: u } = accountTexts

const MINUTE_MS = 60_000
const UPLOAD_LIFETIMES_MS = [15, 60, 12 * 60].map((minutes) => minutes * MINUTE_MS)

interface CreateProps {
  readonly account: string
  readonly onCreated: (token: NewAccessToken | NewS3Key) => void
  readonly onClose: () => void
}

/** The token that limits the tokens that the viewer creates. An administrator has no such limit. */
const parentToken = (): AccessToken | undefined => (may('admin') ? undefined : viewer.value?.token)

const ParentLimit = () => {
  const parent = parentToken()
  if (parent === undefined) return null
  return <p>{t.ownLimit(parent.expiresAt === undefined ? undefined : dateTime(parent.expiresAt))}</p>
}

const LabelField = () => (
  <Field name={t.label} hint={t.labelHint}>
    <input name="label" autocomplete="off" />
  </Field>
)

export const CreateToken = ({ isS3Key, ...props }: CreateProps & { isS3Key: boolean }) => {
  const title = isS3Key ? k.create : t.create
  const hints: Partial<Record<Scope, string>> = isS3Key ? k.scopeHints : t.scopeHints
  const create = async (entered: FormData) => {
    const scopes = SCOPES.filter((scope) => entered.has(scope))
    if (scopes.length === 0) throw new Error(t.noScope)
    const options = { label: textIn(entered, 'label'), expiresAt: timeIn(entered, 'expires') }
    const wanted = { account: props.account, scopes, ...options }
    props.onCreated(await (isS3Key ? server.createS3Key(wanted) : server.createToken(wanted)))
  }
  return (
    <FormDialog title={title} action={title} run={create} onClose={props.onClose}>
      {isS3Key && <p>{k.text}</p>}
      <LabelField />
      <fieldset class="scopes">
        <legend>{t.scopes}</legend>
        {SCOPES.filter((scope) => scope in hints && may(scope)).map((scope) => (
          <label key={scope}>
            <input type="checkbox" name={scope} defaultChecked={scope !== 'admin'} />
            <b>{scope}</b> <small>{hints[scope]}</small>
          </label>
        ))}
      </fieldset>
      <FormTimeField name="expires" label={t.expires} hint={may('admin') ? t.expiresHint : t.ownExpiresHint} />
      <ParentLimit />
    </FormDialog>
  )
}

export const CreateUploadToken = ({ account, onCreated, onClose }: CreateProps) => {
  const create = async (entered: FormData) => {
    const size = textIn(entered, 'size')
    const maxBytes = sizeIn(size)
    if (!Number.isSafeInteger(maxBytes) || maxBytes === 0) throw new Error(u.invalidSize(size))
    const latest = parentToken()?.expiresAt ?? Number.POSITIVE_INFINITY
    const expiresAt = Math.min(Date.now() + Number(textIn(entered, 'lifetime')), latest)
    const options = { label: textIn(entered, 'label'), publish: entered.has('publish') || undefined }
    onCreated(await server.createUploadToken({ account, maxBytes, expiresAt, ...options }))
  }
  return (
    <FormDialog title={u.create} action={u.create} run={create} onClose={onClose}>
      <p>{u.text}</p>
      <LabelField />
      <Field name={u.size} hint={u.sizeHint}>
        <input name="size" required autocomplete="off" />
      </Field>
      <Field name={u.lifetime}>
        <select name="lifetime">
          {UPLOAD_LIFETIMES_MS.map((ms) => (
            <option key={ms} value={ms}>
              {span(ms)}
            </option>
          ))}
        </select>
      </Field>
      {may('read') && (
        <label class="tick">
          <input type="checkbox" name="publish" />
          {u.publish}
        </label>
      )}
    </FormDialog>
  )
}

async function serviceUrl(signal: AbortSignal): Promise<string> {
  // Only an administrator may read the settings of a peer.
  if (!may('admin')) return ''
  const { id } = await server.id({ signal })
  return serviceUrlOf(await server.peerConfig(id, { signal }), location.hostname) ?? ''
}

const KuboCommand = ({ token: { token, account } }: { token: NewAccessToken }) => {
  const { value: configured } = useOnce(serviceUrl, '')
  const [entered, setEntered] = useState<string | undefined>(undefined)
  const url = entered ?? configured ?? ''
  const noUrlHint = may('admin') ? t.noUrlHint : t.ownUrlHint
  return (
    <>
      <p>{t.command}</p>
      <Command
        text={`ipfs pin remote service add ${account} ${url.trim() || 'URL'} ${token}`}
        copyName={texts.peers.copy}
      />
      <Field name={t.url} hint={configured === '' ? noUrlHint : t.urlHint}>
        <input type="url" value={url} onInput={(event) => setEntered(event.currentTarget.value)} autocomplete="off" />
      </Field>
    </>
  )
}

const UploadCommand = ({ token: { token, mayPublish } }: { token: NewAccessToken }) => (
  <>
    <p>{u.command}</p>
    <Command
      text={`curl -H "Authorization: Bearer ${token}" -F file=@FILE ${mayPublish ? `"${new URL('upload?publish=true', API)}"` : new URL('upload', API)}`}
      copyName={texts.peers.copy}
    />
  </>
)

/** Shows a new token, which cannot be shown again. */
export const NewToken = ({ token, onClose }: { token: NewAccessToken | NewS3Key; onClose: () => void }) => (
  <Dialog title={'token' in token ? t.newTitle : k.newTitle} onClose={onClose}>
    {'token' in token ? (
      <>
        <p>{t.newText}</p>
        <Command text={token.token} copyName={t.copy} />
        {!isUploadToken(token) && <p>{t.logsIn(new URL('.', document.baseURI).href)}</p>}
        {isUploadToken(token) ? <UploadCommand token={token} /> : <KuboCommand token={token} />}
      </>
    ) : (
      <>
        <p>{k.newText}</p>
        <Command
          text={`export AWS_ACCESS_KEY_ID=${token.accessKeyId} AWS_SECRET_ACCESS_KEY=${token.secretAccessKey}`}
          copyName={k.copy}
        />
      </>
    )}
    <footer>
      <button type="button" class="button main" onClick={onClose}>
        {t.done}
      </button>
    </footer>
  </Dialog>
)

export const RevokeToken = ({
  token: { id, label },
  hasChildren,
  onClose,
}: {
  token: AccessToken
  hasChildren: boolean
  onClose: () => void
}) => (
  <FormDialog
    title={`${t.revokeOne(label || id)}?`}
    action={t.revoke}
    kind="danger"
    run={() => server.revokeToken(id)}
    onClose={onClose}
  >
    <p>{t.revokeText}</p>
    {hasChildren && <p>{t.revokeChildren}</p>}
    {id === viewer.value?.token?.id && <p class="banner">{t.revokeCurrent}</p>}
  </FormDialog>
)
