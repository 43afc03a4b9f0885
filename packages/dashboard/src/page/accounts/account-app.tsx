import type { Account, Scope } from '@cluster/interface'
import { useEffect } from 'preact/hooks'
import { AddPage } from '../add.tsx'
import { BUCKETS, BucketsPage, useHasBuckets } from '../buckets/buckets.tsx'
import { HistoryPage } from '../history.tsx'
import { route } from '../route.ts'
import { server } from '../server.ts'
import { PublicPage } from '../sharing/public.tsx'
import { type NavItem, Shell } from '../shell.tsx'
import { texts } from '../texts.ts'
import { upload } from '../upload.ts'
import { may } from '../viewer.ts'
import { Requests } from './requests.tsx'
import { accountTexts } from './texts.ts'
import { Tokens } from './tokens.tsx'
import { Usage } from './usage.tsx'

const PINS: NavItem = { name: 'pins', icon: 'pins', path: ['pins'] }
const ADD: NavItem = { name: 'add', icon: 'upload', path: ['add'] }
const PUBLIC: NavItem = { name: 'public', icon: 'link', path: ['public'] }
const HISTORY: NavItem = { name: 'history', icon: 'history', path: ['history'] }
const TOKENS: NavItem = { name: 'tokens', icon: 'key', path: ['tokens'] }

/** The dashboard of an account. Any route that is not its own, such as an administrator's, shows its pins. */
export const AccountApp = ({ account, onChange }: { account: Account; onChange: () => void }) => {
  const ifMay = (scope: Scope, page: NavItem) => (may(scope) ? [page] : [])
  const pages = [PINS, ...ifMay('read', BUCKETS), ...ifMay('add', ADD), PUBLIC, ...ifMay('read', HISTORY), TOKENS]
  const hasBuckets = useHasBuckets()
  const current = pages.find(({ path }) => path[0] === route.value.path[0]) ?? PINS
  const isAdded = upload.value?.phase === 'done'
  useEffect(() => {
    if (isAdded) onChange()
  }, [isAdded])
  return (
    <Shell pages={pages.filter((page) => page !== BUCKETS || hasBuckets || page === current)} current={current}>
      {current === BUCKETS && <BucketsPage />}
      {current === ADD && (
        <>
          <AddPage />
          <Usage account={account} />
        </>
      )}
      {current === PUBLIC && <PublicPage />}
      {current === HISTORY && <HistoryPage />}
      {current === TOKENS && (
        <>
          <h1>{accountTexts.tokens.title}</h1>
          <p>{accountTexts.tokens.ownText}</p>
          <Tokens account={account.name} title={accountTexts.tokens.own} />
        </>
      )}
      {current === PINS && (
        <>
          <h1>{texts.pins.title}</h1>
          <Usage account={account} />
          <Requests client={server} account={account} onChange={onChange} />
        </>
      )}
    </Shell>
  )
}
