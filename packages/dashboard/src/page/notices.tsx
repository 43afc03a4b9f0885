import { errorText } from '@cluster/interface'
import { signal } from '@preact/signals'
import { Icon } from './components.tsx'
import { ErrorMessage } from './error-message.tsx'
import { texts } from './texts.ts'

export interface Notice {
  readonly text: string
  readonly isError?: boolean
  /** A button of the notice, which can be pressed once. */
  readonly action?: { readonly name: string; readonly run: () => Promise<unknown> }
}

const PLAIN_MS = 6_000
/**
 * How long a notice with a button stays visible. The user needs time to read the notice and to reach the button by
 * keyboard.
 */
const ACTION_MS = 120_000
const MAX_NOTICES = 4

/** An error is shown by the `dialog` that was open when it occurred, which covers the page, for as long as that is open. */
const notices = signal<readonly (Notice & { id: number; dialog: string | undefined })[]>([])
const dialogs = signal<readonly string[]>([])
let last = 0

const remove = (id: number): void => {
  notices.value = notices.value.filter((notice) => notice.id !== id)
}

/** Has a dialog show the errors from now on. Returns the function that ends this. */
export function showErrorsIn(dialog: string): () => void {
  dialogs.value = [...dialogs.value, dialog]
  return () => {
    dialogs.value = dialogs.value.filter((each) => each !== dialog)
    notices.value = notices.value.map((each) => (each.dialog === dialog ? { ...each, dialog: undefined } : each))
  }
}

/** Shows a notice in the corner, or an error in the open dialog. Errors stay until they are closed. */
export function notify(notice: Notice): void {
  const id = ++last
  notices.value = [
    ...notices.value,
    { ...notice, id, dialog: notice.isError ? dialogs.value.at(-1) : undefined },
  ].slice(-MAX_NOTICES)
  if (!notice.isError) setTimeout(remove, notice.action === undefined ? PLAIN_MS : ACTION_MS, id)
}

/** Runs an action and shows any error as a notice. Returns true on success. */
export async function attempt(run: () => Promise<unknown>): Promise<boolean> {
  try {
    await run()
    return true
  } catch (err) {
    notify({ text: errorText(err), isError: true })
    return false
  }
}

const reveal = (element: HTMLElement | null): void => element?.scrollIntoView({ block: 'nearest' })

/** The notices of a dialog, or else of the page. */
export const Notices = ({ dialog }: { dialog?: string }) => (
  <div class="notices" role="status">
    {notices.value
      .filter((notice) => notice.dialog === dialog)
      .map(({ id, text, isError, action }) => (
        <div key={id} ref={reveal} class={isError ? 'notice bad' : 'notice'}>
          {isError ? <ErrorMessage error={text} /> : <span>{text}</span>}
          {action && (
            <button
              type="button"
              class="action"
              onClick={() => {
                remove(id)
                void attempt(action.run)
              }}
            >
              {action.name}
            </button>
          )}
          <button type="button" class="plain" aria-label={texts.close} onClick={() => remove(id)}>
            <Icon name="close" />
          </button>
        </div>
      ))}
  </div>
)
