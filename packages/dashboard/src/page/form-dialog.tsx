import { errorText } from '@cluster/interface'
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { Dialog } from './controls.tsx'
import { ErrorMessage } from './error-message.tsx'
import { notify } from './notices.tsx'
import { expiryIn } from './pin-values.ts'
import { texts } from './texts.ts'

/** Returns the trimmed text of a form field. */
export const textIn = (entered: FormData, name: string): string => String(entered.get(name) ?? '').trim()

/** Returns the expiry in a `FormTimeField`, if there is one. */
export const timeIn = (entered: FormData, name: string): number | undefined => expiryIn(textIn(entered, name))

/** A form or a confirmation. It closes when `run` succeeds, and otherwise shows the error and keeps the input. */
export const FormDialog = ({
  title,
  action,
  kind = 'main',
  run,
  describe = errorText,
  onClose,
  children,
}: {
  title: string
  action: string
  kind?: 'main' | 'danger'
  run: (entered: FormData) => Promise<unknown>
  describe?: (err: unknown) => string
  onClose: () => void
  children: ComponentChildren
}) => {
  const [error, setError] = useState('')
  const [isBusy, setBusy] = useState(false)
  const submit = async (event: SubmitEvent & { currentTarget: HTMLFormElement }) => {
    event.preventDefault()
    if (isBusy) return
    setBusy(true)
    setError('')
    const form = event.currentTarget
    // The user may have closed the dialog meanwhile.
    const show = (text: string) => (form.isConnected ? setError(text) : notify({ text, isError: true }))
    await run(new FormData(form)).then(onClose, (err: unknown) => show(describe(err)))
    setBusy(false)
  }
  return (
    <Dialog title={title} onClose={onClose}>
      <form onSubmit={submit}>
        {children}
        {error !== '' && <ErrorMessage class="plan bad" role="alert" error={error} />}
        <footer>
          <button type="button" class="button" onClick={onClose}>
            {texts.cancel}
          </button>
          <button type="submit" class={`button ${kind}`} aria-busy={isBusy}>
            {action}
          </button>
        </footer>
      </form>
    </Dialog>
  )
}
