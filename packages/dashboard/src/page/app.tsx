import { type ClusterOverview, errorText, type PeerInfo } from '@cluster/interface'
import { useEffect } from 'preact/hooks'
import { AddPage } from './add.tsx'
import { Icon, type IconName } from './components.tsx'
import { Failover } from './failover.tsx'
import { peerName } from './format.ts'
import { Login } from './login.tsx'
import { attempt, Notices } from './notices.tsx'
import { OverviewPage } from './overview.tsx'
import { PeerPage } from './peer.tsx'
import { PeersPage } from './peers.tsx'
import { PinPage } from './pin.tsx'
import { PinsPage } from './pins.tsx'
import { usePolled } from './poll.ts'
import { route, to } from './route.ts'
import { hasLogin, isUnreachable, needsLogin, server } from './server.ts'
import { texts } from './texts.ts'
import { ThemeChoice } from './theme.tsx'

const OVERVIEW_MS = 5_000

type PageName = keyof Omit<typeof texts.nav, 'label'>
const PAGES: readonly { name: PageName; icon: IconName; path: readonly string[] }[] = [
  { name: 'overview', icon: 'overview', path: [] },
  { name: 'pins', icon: 'pins', path: ['pins'] },
  { name: 'add', icon: 'upload', path: ['add'] },
  { name: 'peers', icon: 'peers', path: ['peers'] },
]

const Navigation = () => {
  const [current = ''] = route.value.path
  return (
    <nav aria-label={texts.nav.label}>
      {PAGES.map(({ name, icon, path }) => (
        <a key={name} href={to(path)} aria-current={current === (path[0] ?? '') ? 'page' : undefined}>
          <Icon name={icon} />
          {texts.nav[name]}
        </a>
      ))}
    </nav>
  )
}

const Page = ({ overview, self }: { overview: ClusterOverview; self: PeerInfo | undefined }) => {
  const [page, item] = route.value.path
  switch (page) {
    case undefined:
      return <OverviewPage overview={overview} />
    case 'pins':
      return item === undefined ? <PinsPage overview={overview} /> : <PinPage cid={item} overview={overview} />
    case 'add':
      return <AddPage />
    case 'peers':
      return item === undefined ? (
        <PeersPage overview={overview} self={self} />
      ) : (
        <PeerPage peer={item} overview={overview} />
      )
    default:
      return <p class="empty">{texts.notFound}</p>
  }
}

const logout = () =>
  attempt(async () => {
    await server.logout()
    hasLogin.value = false
    // Reloading clears all cluster data from the page.
    location.reload()
  })

/** On navigation, scrolls to the top and sets the title for the browser history. */
const useRouteChange = (): void => {
  const [page = '', item] = route.value.path
  useEffect(() => {
    const found = PAGES.find(({ path }) => (path[0] ?? '') === page)
    document.title = found === undefined ? texts.product : `${texts.nav[found.name]} – ${texts.product}`
    scrollTo(0, 0)
  }, [page, item])
}

const Frame = () => {
  useRouteChange()
  const { value: overview, error } = usePolled((signal) => server.overview({ signal }), OVERVIEW_MS)
  const { value: self } = usePolled((signal) => server.id({ signal }), 60_000)
  return (
    <>
      <button type="button" class="skip" onClick={skip}>
        {texts.skip}
      </button>
      <aside>
        <a class="brand" href={to([])}>
          <img src="icon.svg" alt="" width="28" height="28" />
          {texts.product}
        </a>
        <Navigation />
        <footer>
          {self && <small>{texts.connection.servedBy(peerName(self.id, self.peername))}</small>}
          {hasLogin.value && (
            <button type="button" class="button" onClick={logout}>
              {texts.login.logout}
            </button>
          )}
          <ThemeChoice />
        </footer>
      </aside>
      <main id="content" tabIndex={-1}>
        <div class="announcements" role="status">
          {isUnreachable.value && (
            <p class="banner">
              {texts.connection.unreachable}
              {overview && <Failover overview={overview} self={self?.id} />}
            </p>
          )}
        </div>
        {overview !== undefined ? (
          <Page overview={overview} self={self} />
        ) : (
          <p class="empty">{error === undefined || isUnreachable.value ? texts.loading : errorText(error)}</p>
        )}
      </main>
      <Notices />
    </>
  )
}

/** When the session expires, the page stays mounted behind the login dialog, which preserves the user's input. */
export const App = () => (
  <>
    <Frame />
    {needsLogin.value && <Login />}
  </>
)

/**
 * Handles "Skip to content". That control is a button rather than a `#content` link, because the URL fragment is used
 * for routing.
 */
const skip = (): void => document.querySelector<HTMLElement>('#content')?.focus()
