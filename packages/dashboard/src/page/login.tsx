import { errorText } from '@cluster/interface'
import { createClient, isTransportError, RestError } from '@cluster/rest-api/client'
import { useEffect, useRef, useState } from 'preact/hooks'
import { Field } from './controls.tsx'
import { API, loggedIn, withoutAuthPrompt } from './server.ts'
import { texts } from './texts.ts'

const t = texts.login

const failureOf = (err: unknown): string => {
  if (isTransportError(err)) return texts.connection.unreachable
  return err instanceof RestError && err.status === 401 ? t.wrong : errorText(err)
}

/** The login dialog. The password is sent once, in exchange for a cookie, and is not kept. */
export const Login = () => {
  const [error, setError] = useState('')
  const [isBusy, setBusy] = useState(false)
  const submit = async (event: SubmitEvent & { currentTarget: HTMLFormElement }) => {
    event.preventDefault()
    const entered = new FormData(event.currentTarget)
    const auth = { user: String(entered.get('user')), password: String(entered.get('password')) }
    setBusy(true)
    try {
      await createClient({ host: API.href, auth, transport: withoutAuthPrompt }).login()
      loggedIn()
    } catch (err) {
      setError(failureOf(err))
    }
    setBusy(false)
  }
  const element = useRef<HTMLDialogElement>(null)
  const show = () => element.current?.showModal()
  useEffect(show, [])
  return (
    <dialog ref={element} class="login" aria-label={t.login} onClose={show}>
      <form onSubmit={submit}>
        <img src="icon.svg" alt="" width="44" height="44" />
        <h1>{texts.product}</h1>
        <p>{t.text}</p>
        <Field name={t.user}>
          <input name="user" autocomplete="username" required />
        </Field>
        <Field name={t.password}>
          <input name="password" type="password" autocomplete="current-password" required />
        </Field>
        <div role="alert">{error !== '' && <p class="banner">{error}</p>}</div>
        <button type="submit" class="button main" disabled={isBusy}>
          {t.login}
        </button>
      </form>
    </dialog>
  )
}
