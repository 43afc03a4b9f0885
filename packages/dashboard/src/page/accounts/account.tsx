import { ADMIN_ACCOUNT } from '@cluster/interface'
import { useMemo, useState } from 'preact/hooks'
import { dateTime } from '../../format.ts'
import { Icon } from '../components.tsx'
import { attempt } from '../notices.tsx'
import { Pending } from '../pending.tsx'
import { usePolled } from '../poll.ts'
import { to } from '../route.ts'
import { server, serverAs } from '../server.ts'
import { EditQuota, RemoveAccount, SuspendAccount } from './account-forms.tsx'
import { Requests } from './requests.tsx'
import { accountTexts } from './texts.ts'
import { Tokens } from './tokens.tsx'
import { Usage } from './usage.tsx'

const { accounts: t, suspension: s } = accountTexts
const POLL_MS = 5_000

/** An account as an administrator sees it. */
export const AccountPage = ({ name }: { name: string }) => {
  const { value: account, error, refresh } = usePolled((signal) => server.account(name, { signal }), POLL_MS)
  const client = useMemo(() => serverAs(name), [name])
  const [dialog, setDialog] = useState<'quota' | 'suspend' | 'remove' | undefined>(undefined)
  const close = () => {
    setDialog(undefined)
    refresh()
  }
  const resume = () => attempt(() => server.resumeAccount(name).then(refresh))
  // The built-in account has no quota and no tokens.
  const isManaged = account !== undefined && name !== ADMIN_ACCOUNT
  return (
    <>
      <a class="back" href={to(['accounts'])}>
        <Icon name="back" />
        {t.title}
      </a>
      <div class="heading">
        <h1 class="what">{name}</h1>
        {isManaged && (
          <div class="actions">
            <button type="button" class="button" onClick={() => setDialog('quota')}>
              {accountTexts.quota.edit}
            </button>
            {account.suspendedAt === undefined ? (
              <button type="button" class="button" onClick={() => setDialog('suspend')}>
                {s.suspend}
              </button>
            ) : (
              <button type="button" class="button main" onClick={resume}>
                {s.resume}
              </button>
            )}
            <button type="button" class="button danger" onClick={() => setDialog('remove')}>
              {t.remove}
            </button>
          </div>
        )}
      </div>
      {account === undefined ? (
        <Pending error={error} />
      ) : (
        <>
          {account.suspendedAt !== undefined && <p class="banner">{s.since(dateTime(account.suspendedAt))}</p>}
          <Usage account={account} />
          {isManaged && <Tokens account={name} title={accountTexts.tokens.title} />}
          <h2>{accountTexts.requests.title}</h2>
          <Requests client={client} account={account} onChange={refresh} />
          {dialog === 'quota' && <EditQuota account={account} onClose={close} />}
          {dialog === 'suspend' && <SuspendAccount name={name} onClose={close} />}
          {dialog === 'remove' && <RemoveAccount account={account} onClose={close} />}
        </>
      )}
    </>
  )
}
