import type { ClusterOverview, PeerInfo } from '@cluster/interface'
import { useEffect, useRef } from 'preact/hooks'
import { peerName } from '../format.ts'
import { AccountPage } from './accounts/account.tsx'
import { AccountsPage } from './accounts/accounts.tsx'
import { AddPage } from './add.tsx'
import { BUCKETS, BucketsPage, useHasBuckets } from './buckets/buckets.tsx'
import { followChanges } from './changes.ts'
import { Failover } from './failover.tsx'
import { HistoryPage } from './history.tsx'
import { PeerNames } from './message.tsx'
import { OverviewPage } from './overview.tsx'
import { PeerPage } from './peer.tsx'
import { PeersPage } from './peers.tsx'
import { Pending } from './pending.tsx'
import { PinPage } from './pin.tsx'
import { PinsPage } from './pins.tsx'
import { usePolled } from './poll.ts'
import { route } from './route.ts'
import { isUnreachable, server } from './server.ts'
import { PublicPage } from './sharing/public.tsx'
import { type NavItem, Shell } from './shell.tsx'
import { IsCurrent } from './staleness.tsx'
import { texts } from './texts.ts'
import { ToolsPage } from './tools/tools.tsx'

const OVERVIEW_MS = 5_000

const PAGES: readonly NavItem[] = [
  { name: 'overview', icon: 'overview', path: [] },
  { name: 'pins', icon: 'pins', path: ['pins'] },
  BUCKETS,
  { name: 'add', icon: 'upload', path: ['add'] },
  { name: 'public', icon: 'link', path: ['public'] },
  { name: 'history', icon: 'history', path: ['history'] },
  { name: 'peers', icon: 'peers', path: ['peers'] },
  { name: 'tools', icon: 'tools', path: ['tools'] },
  { name: 'accounts', icon: 'account', path: ['accounts'] },
]

interface PageProps {
  readonly overview: ClusterOverview
  readonly self: PeerInfo | undefined
  readonly hasBuckets: boolean | undefined
}

const Page = ({ overview, self, hasBuckets }: PageProps) => {
  const [page, item] = route.value.path
  switch (page) {
    case undefined:
      return <OverviewPage overview={overview} />
    case 'pins':
      if (item !== undefined) return <PinPage cid={item} overview={overview} />
      return hasBuckets === undefined ? (
        <Pending error={undefined} />
      ) : (
        <PinsPage overview={overview} hasBuckets={hasBuckets} />
      )
    case 'buckets':
      return <BucketsPage />
    case 'add':
      return <AddPage />
    case 'public':
      return <PublicPage />
    case 'history':
      return <HistoryPage />
    case 'peers':
      return item === undefined ? (
        <PeersPage overview={overview} self={self} />
      ) : (
        <PeerPage key={item} peer={item} overview={overview} />
      )
    case 'tools':
      return <ToolsPage overview={overview} />
    case 'accounts':
      return item === undefined ? <AccountsPage /> : <AccountPage key={item} name={item} />
    default:
      return <p class="empty">{texts.notFound}</p>
  }
}

/**
 * A peer that has been removed knows neither the cluster's state nor its members. So the last overview that it gave as
 * a member is kept, which says where the other dashboards are.
 */
function useOverview() {
  const asMember = useRef<{ overview: ClusterOverview; at: number } | undefined>(undefined)
  return usePolled(async (signal): Promise<{ overview: ClusterOverview; removedAt?: number }> => {
    const overview = await server.overview({ signal })
    // Asked second, so that the overview of a removed peer is never taken for that of a member.
    const { role } = await server.ready({ signal })
    const last = asMember.current
    if (role !== 'outsider') asMember.current = { overview, at: Date.now() }
    else if (last !== undefined) return { overview: last.overview, removedAt: last.at }
    return { overview }
  }, OVERVIEW_MS)
}

/** The dashboard of an administrator. It stays mounted until the page is reloaded. */
export const AdminApp = () => {
  const { value, error, isStale } = useOverview()
  const { overview, removedAt } = value ?? {}
  const { value: self } = usePolled((signal) => server.id({ signal }), 60_000)
  const hasBuckets = useHasBuckets()
  const current = PAGES.find(({ path }) => path[0] === route.value.path[0])
  useEffect(() => void followChanges(), [])
  return (
    <PeerNames.Provider value={new Map(overview?.peers.map(({ peer, peername }) => [peer, peername]))}>
      <Shell
        pages={PAGES.filter((page) => page !== BUCKETS || hasBuckets || page === current)}
        current={current}
        note={self && texts.connection.servedBy(peerName(self.id, self.peername))}
        failover={overview && <Failover overview={overview} self={self?.id} />}
        removedAt={removedAt}
      >
        {overview === undefined ? (
          <Pending error={error} />
        ) : (
          <IsCurrent.Provider value={!isStale && !isUnreachable.value && removedAt === undefined}>
            <Page overview={overview} self={self} hasBuckets={hasBuckets} />
          </IsCurrent.Provider>
        )}
      </Shell>
    </PeerNames.Provider>
  )
}
