import type { ComponentChildren } from 'preact'
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { Icon, type IconName } from './components.tsx'
import { attempt, Notices, notify, showErrorsIn } from './notices.tsx'
import { texts } from './texts.ts'

/** A button that is disabled while its action runs. */
export const ActionButton = ({
  run,
  children,
  icon,
  kind = '',
  disabled = false,
}: {
  run: () => Promise<unknown>
  children: ComponentChildren
  icon?: IconName
  kind?: '' | 'main' | 'danger'
  disabled?: boolean
}) => {
  const [isBusy, setBusy] = useState(false)
  const press = async () => {
    setBusy(true)
    await attempt(run)
    setBusy(false)
  }
  return (
    <button type="button" class={`button ${kind}`} disabled={isBusy || disabled} aria-busy={isBusy} onClick={press}>
      {icon && <Icon name={icon} />}
      {children}
    </button>
  )
}

/** A button that copies a value to the clipboard. */
export const CopyButton = ({ text, name }: { text: string; name: string }) => (
  <button
    type="button"
    class="plain"
    aria-label={name}
    title={name}
    onClick={() => attempt(() => copy(text).then(() => notify({ text: texts.copied })))}
  >
    <Icon name="copy" />
  </button>
)

/** Text to paste into a terminal. */
export const Command = ({ text, copyName }: { text: string; copyName: string }) => (
  <p class="command">
    <code>{text}</code>
    <CopyButton text={text} name={copyName} />
  </p>
)

/** Copies text to the clipboard. Browsers only allow this in secure contexts: over HTTPS or on localhost. */
async function copy(text: string): Promise<void> {
  if (navigator.clipboard === undefined) throw new Error(texts.noClipboard)
  await navigator.clipboard.writeText(text)
}

export const Dialog = ({
  title,
  onClose,
  children,
}: {
  title: string
  onClose: () => void
  children: ComponentChildren
}) => {
  const element = useRef<HTMLDialogElement>(null)
  const id = useId()
  // `useEffect` runs only after the next paint, so the first keys would be lost.
  useLayoutEffect(() => {
    const dialog = element.current
    const before = document.activeElement
    dialog?.showModal()
    // Focus the first input or footer button. By default the browser would focus the dialog's close button.
    dialog?.querySelector<HTMLElement>('form input, footer button')?.focus()
    const release = showErrorsIn(id)
    return () => {
      release()
      dialog?.close()
      if (before instanceof HTMLElement) before.focus()
    }
  }, [])
  return (
    <dialog ref={element} aria-labelledby={id} onClose={onClose}>
      <header>
        <h2 id={id}>{title}</h2>
        <button type="button" class="plain" aria-label={texts.close} onClick={() => element.current?.close()}>
          <Icon name="close" />
        </button>
      </header>
      <Notices dialog={id} />
      {children}
    </dialog>
  )
}

export const Field = ({ name, hint, children }: { name: string; hint?: string; children: ComponentChildren }) => (
  // biome-ignore lint/a11y/noLabelWithoutControl: the control is among the children.
  <label class="field">
    <span>{name}</span>
    {children}
    {hint && <small>{hint}</small>}
  </label>
)
