import { usageCsv } from '@cluster/accounts/csv'
import type { Account } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { Badge, Icon, TableHead } from '../components.tsx'
import { attempt } from '../notices.tsx'
import { Pending } from '../pending.tsx'
import { usePolled } from '../poll.ts'
import { go, route, to } from '../route.ts'
import { saveFile } from '../save-file.ts'
import { SearchField } from '../search-field.tsx'
import { server } from '../server.ts'
import { texts } from '../texts.ts'
import { CreateAccount } from './account-forms.tsx'
import { accountTexts } from './texts.ts'
import { limitOf, Meter } from './usage.tsx'

const { accounts: t, quota: q } = accountTexts
const POLL_MS = 5_000
/** Maximum number of rows. The search finds the other accounts. */
const MAX_LISTED = 200

const AccountTable = ({ accounts }: { accounts: readonly Account[] }) => (
  <table class="records">
    <TableHead names={[t.name, ...Object.values(q.names)]} />
    <tbody>
      {accounts.map((account) => (
        <tr key={account.name}>
          <th scope="row">
            <a href={to(['accounts', account.name])}>{account.name}</a>{' '}
            {account.suspendedAt !== undefined && <Badge level="bad">{accountTexts.suspension.suspended}</Badge>}
          </th>
          {(['pins', 'bytes'] as const).map((name) => (
            <td key={name} class="half" data-label={q.names[name]}>
              <Meter account={account} name={name} />
            </td>
          ))}
          {(['replication', 'rate'] as const).map((name) => (
            <td key={name} class="half" data-label={q.names[name]}>
              {limitOf(account, name)}
            </td>
          ))}
        </tr>
      ))}
    </tbody>
  </table>
)

/** Fetches the accounts again, because the page keeps an outdated list while the peer is unreachable. */
async function exportUsage(): Promise<void> {
  saveFile(new Blob([usageCsv(await server.accounts())], { type: 'text/csv;charset=utf-8' }), 'usage.csv')
}

export const AccountsPage = () => {
  const { value: accounts, error } = usePolled((signal) => server.accounts({ signal }), POLL_MS)
  const [isCreating, setCreating] = useState(false)
  const search = route.value.query.get('search') ?? ''
  const found = accounts?.filter(({ name }) => name.toLowerCase().includes(search.trim().toLowerCase())) ?? []
  return (
    <>
      <h1>{t.title}</h1>
      <div class="toolbar">
        <SearchField
          value={search}
          name={t.search}
          hint={t.name}
          onSearch={(text) => go(to(['accounts'], { search: text }), { replace: true })}
        />
        <button type="button" class="button" onClick={() => attempt(exportUsage)}>
          <Icon name="download" />
          {t.export}
        </button>
        <button type="button" class="button main" onClick={() => setCreating(true)}>
          <Icon name="add" />
          {t.create}
        </button>
      </div>
      <div class="panel listing">
        {accounts === undefined && <Pending error={error} />}
        {accounts !== undefined && found.length === 0 && <p class="empty">{search === '' ? t.none : t.noMatch}</p>}
        {found.length > 0 && <AccountTable accounts={found.slice(0, MAX_LISTED)} />}
        {found.length > MAX_LISTED && <p class="empty">{texts.pins.andMore(found.length - MAX_LISTED)}</p>}
      </div>
      {isCreating && <CreateAccount onClose={() => setCreating(false)} />}
    </>
  )
}
