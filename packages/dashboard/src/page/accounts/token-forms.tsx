import { type AccessToken, type NewAccessToken, SCOPES } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { Command, Dialog, Field } from '../controls.tsx'
import { FormDialog, textIn, timeIn } from '../form-dialog.tsx'
import { useOnce } from '../once.ts'
import { server } from '../server.ts'
import { texts } from '../texts.ts'
import { FormTimeField } from '../time-field.tsx'
import { serviceUrlOf } from './service-url.ts'
import { accountTexts } from './texts.ts'

const t = accountTexts.tokens

export const CreateToken = (props: {
  account: string
  onCreated: (token: NewAccessToken) => void
  onClose: () => void
}) => {
  const create = async (entered: FormData) => {
    const scopes = SCOPES.filter((scope) => entered.has(scope))
    if (scopes.length === 0) throw new Error(t.noScope)
    const options = { label: textIn(entered, 'label'), expiresAt: timeIn(entered, 'expires') }
    props.onCreated(await server.createToken({ account: props.account, scopes, ...options }))
  }
  return (
    <FormDialog title={t.create} action={t.create} run={create} onClose={props.onClose}>
      <Field name={t.label} hint={t.labelHint}>
        <input name="label" autocomplete="off" />
      </Field>
      <fieldset class="scopes">
        <legend>{t.scopes}</legend>
        {SCOPES.map((scope) => (
          <label key={scope}>
            <input type="checkbox" name={scope} defaultChecked={scope !== 'admin'} />
            <b>{scope}</b> <small>{t.scopeHints[scope]}</small>
          </label>
        ))}
      </fieldset>
      <FormTimeField name="expires" label={t.expires} hint={t.expiresHint} />
    </FormDialog>
  )
}

async function serviceUrl(signal: AbortSignal): Promise<string> {
  const { id } = await server.id({ signal })
  return serviceUrlOf(await server.peerConfig(id, { signal }), location.hostname) ?? ''
}

/** Shows a new token for the only time. */
export const NewToken = ({ token: { token, account }, onClose }: { token: NewAccessToken; onClose: () => void }) => {
  const { value: configured } = useOnce(serviceUrl, '')
  const [entered, setEntered] = useState<string | undefined>(undefined)
  const url = entered ?? configured ?? ''
  return (
    <Dialog title={t.newTitle} onClose={onClose}>
      <p>{t.newText}</p>
      <Command text={token} copyName={t.copy} />
      <p>{t.command}</p>
      <Command
        text={`ipfs pin remote service add ${account} ${url.trim() || 'URL'} ${token}`}
        copyName={texts.peers.copy}
      />
      <Field name={t.url} hint={configured === '' ? t.noUrlHint : t.urlHint}>
        <input type="url" value={url} onInput={(event) => setEntered(event.currentTarget.value)} autocomplete="off" />
      </Field>
      <footer>
        <button type="button" class="button main" onClick={onClose}>
          {t.done}
        </button>
      </footer>
    </Dialog>
  )
}

export const RevokeToken = ({ token: { id, label }, onClose }: { token: AccessToken; onClose: () => void }) => (
  <FormDialog
    title={`${t.revokeOne(label || id)}?`}
    action={t.revoke}
    kind="danger"
    run={() => server.revokeToken(id)}
    onClose={onClose}
  >
    <p>{t.revokeText}</p>
  </FormDialog>
)
