import type { BlockedPins } from '@cluster/interface'
import { short } from '../format.ts'
import { Badge } from './components.tsx'
import { Message } from './message.tsx'
import type { ReplicaStatus } from './replica-status.ts'
import { to } from './route.ts'
import { texts } from './texts.ts'

export const ReplicaBadge = ({ level, text, detail }: ReplicaStatus) => (
  <Badge level={level}>
    {text}
    {detail !== '' && <span class="detail">, {detail}</span>}
  </Badge>
)

/** The first few pins that block an operation, each with its reason. */
export const PinExamples = ({ count, examples }: BlockedPins) =>
  examples.length === 0 ? null : (
    <ul class="plain-list">
      {examples.map(({ cid, name, why }) => (
        <li key={cid}>
          <a href={to(['pins', cid])}>{name || short(cid, 14, 8)}</a>
          {why !== '' && <Message text={`: ${why}`} />}
        </li>
      ))}
      {count > examples.length && <li>{texts.pins.andMore(count - examples.length)}</li>}
    </ul>
  )
