import { to } from '../route.ts'

/** Links to the requests that keep a CID pinned. */
export const Requesters = ({ cid, accounts }: { cid: string; accounts: readonly string[] }) => (
  <ul class="chips">
    {accounts.map((name) => (
      <li key={name}>
        <a href={to(['accounts', name], { search: cid })}>{name}</a>
      </li>
    ))}
  </ul>
)
