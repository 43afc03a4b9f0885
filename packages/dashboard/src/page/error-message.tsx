import { errorText } from '@cluster/interface'
import { useContext } from 'preact/hooks'
import { summarize } from './error-summary.ts'
import { Message, PeerNames } from './message.tsx'

/**
 * An error as one sentence, with its raw text folded away. The sentence is `summary`, or else is derived from `error`,
 * which may be a string. `class` styles the box: `banner`, `empty` or `plan bad`. It cannot be a child of a `<p>`.
 */
export const ErrorMessage = (props: {
  error: unknown
  summary?: string | undefined
  class?: string
  role?: 'alert'
}) => {
  const names = useContext(PeerNames)
  const { summary, details } =
    props.summary === undefined
      ? summarize(props.error, names)
      : { summary: props.summary, details: errorText(props.error) }
  return (
    <div class={`error-message ${props.class ?? ''}`} role={props.role}>
      <Message text={summary} />
      {details !== '' && (
        <details>
          <summary>Details</summary>
          <samp>
            <Message text={details} keepsIds />
          </samp>
        </details>
      )}
    </div>
  )
}
