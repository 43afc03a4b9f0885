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

const notices = signal<readonly (Notice & { id: number })[]>([])
let last = 0

const remove = (id: number): void => {
  notices.value = notices.value.filter((notice) => notice.id !== id)
}

/** Shows a notice in the corner. Errors stay until they are closed. */
export function notify(notice: Notice): void {
  const id = ++last
  notices.value = [...notices.value, { ...notice, id }].slice(-MAX_NOTICES)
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

export const Notices = () => (
  <div class="notices" role="status">
    {notices.value.map(({ id, text, isError, action }) => (
      <div key={id} class={isError ? 'notice bad' : 'notice'}>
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
