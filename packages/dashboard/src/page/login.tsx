import { errorText } from '@cluster/interface'
import { type Credentials, createClient, isTransportError, RestError } from '@cluster/rest-api/client'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { Field } from './controls.tsx'
import { textIn } from './form-dialog.tsx'
import { Message } from './message.tsx'
import { API, isSuspension, loggedIn, withoutAuthPrompt } from './server.ts'
import { loadPreference, savePreference } from './storage.ts'
import { sentence, texts } from './texts.ts'
import { setViewer, viewer } from './viewer.ts'

const t = texts.login

const failureOf = (err: unknown, hasToken: boolean): string => {
  if (isTransportError(err)) return texts.connection.unreachable
  if (isSuspension(err)) return t.suspended
  if (!(err instanceof RestError && err.status === 401)) return errorText(err)
  return hasToken ? sentence(err.message.replace('unauthorized: ', '')) : t.wrong
}

async function logIn(auth: Credentials): Promise<void> {
  const client = createClient({ host: API.href, auth, transport: withoutAuthPrompt })
  await client.login()
  // Ask before the views behind the dialog resume their requests, which this user may not be allowed to make.
  if (setViewer(await client.whoAmI())) loggedIn()
}

/** Says why a user has to log in again. Empty on a first visit. */
async function whyLoggedOut(): Promise<string> {
  const client = createClient({ host: API.href, transport: withoutAuthPrompt })
  const refusal: unknown = await client.whoAmI().catch((err: unknown) => err)
  if (refusal instanceof RestError && refusal.code === 'TOKEN_INVALID')
    return t.endedBecause(refusal.message.replace('unauthorized: ', ''))
  return viewer.value === undefined ? '' : t.ended
}

/** The login dialog. The password or token is exchanged for a cookie, and is not kept. */
export const Login = () => {
  const [error, setError] = useState('')
  const [isBusy, setBusy] = useState(false)
  const [hasToken, setHasToken] = useState(loadPreference('credentials') === 'token')
  const toggle = () => {
    savePreference('credentials', hasToken ? 'password' : 'token')
    setHasToken(!hasToken)
    setError('')
  }
  const submit = async (event: SubmitEvent & { currentTarget: HTMLFormElement }) => {
    event.preventDefault()
    const entered = new FormData(event.currentTarget)
    const token = textIn(entered, 'token')
    // The browser would refuse to send other characters in a header, which looks like an unreachable peer.
    if (hasToken && !/^[!-~]+$/.test(token)) return setError(t.notToken)
    const auth = hasToken ? { token } : { user: String(entered.get('user')), password: String(entered.get('password')) }
    setBusy(true)
    await logIn(auth).catch((err: unknown) => setError(failureOf(err, hasToken)))
    setBusy(false)
  }
  const element = useRef<HTMLDialogElement>(null)
  const show = () => element.current?.showModal()
  useEffect(show, [])
  useEffect(() => void whyLoggedOut().then((why) => setError((shown) => shown || why)), [])
  useLayoutEffect(() => element.current?.querySelector('input')?.focus(), [hasToken])
  return (
    <dialog ref={element} class="login" aria-label={t.login} onClose={show}>
      <form onSubmit={submit}>
        <img src="icon.svg" alt="" width="44" height="44" />
        <h1>{texts.product}</h1>
        <p>{t.text}</p>
        {hasToken ? (
          <Field name={t.token}>
            <input name="token" type="password" autocomplete="off" required />
          </Field>
        ) : (
          <>
            <Field name={t.user}>
              <input name="user" autocomplete="username" required />
            </Field>
            <Field name={t.password}>
              <input name="password" type="password" autocomplete="current-password" required />
            </Field>
          </>
        )}
        <div role="alert">
          {error !== '' && (
            <p class="banner">
              <Message text={error} />
            </p>
          )}
        </div>
        <button type="submit" class="button main" disabled={isBusy}>
          {t.login}
        </button>
        <button type="button" class="link-like" onClick={toggle}>
          {hasToken ? t.usePassword : t.useToken}
        </button>
      </form>
    </dialog>
  )
}
