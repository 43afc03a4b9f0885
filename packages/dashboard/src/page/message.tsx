import { partsOf } from './message-parts.ts'

/** Shows text that a peer has worded. Names and file contents must not pass through it, since it changes backticks. */
export const Message = ({ text }: { text: string }) => (
  <>{partsOf(text).map((part, i) => (i % 2 === 0 ? part : <code key={i}>{part}</code>))}</>
)
