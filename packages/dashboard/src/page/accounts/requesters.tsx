import { type Pin, requestersOf } from '@cluster/interface'
import { to } from '../route.ts'

/** Links to the requests that keep a CID pinned. */
export const Requesters = ({ pin }: { pin: Pin }) => (
  <ul class="chips">
    {requestersOf(pin).map((name) => (
      <li key={name}>
        <a href={to(['accounts', name], { search: pin.cid })}>{name}</a>
      </li>
    ))}
  </ul>
)
