import { errorText } from '@cluster/interface'
import { summarize } from './error-summary.ts'

/**
 * An error as one sentence, with its raw text folded away. The sentence is `summary`, or else is derived from `error`,
 * which may be a string. `class` styles the box: `banner`, `empty` or `plan bad`. It cannot be a child of a `<p>`.
 */
export const ErrorMessage = (props: { error: unknown; summary?: string; class?: string; role?: 'alert' }) => {
  const { summary, details } =
    props.summary === undefined ? summarize(props.error) : { summary: props.summary, details: errorText(props.error) }
  return (
    <div class={`error-message ${props.class ?? ''}`} role={props.role}>
      {summary}
      {details !== '' && (
        <details>
          <summary>Details</summary>
          <code>{details}</code>
        </details>
      )}
    </div>
  )
}
