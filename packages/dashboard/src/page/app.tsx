import { type ClusterOverview, errorText, type PeerInfo } from '@cluster/interface'
import { useEffect } from 'preact/hooks'
import { AddPage } from './add.tsx'
import { Elsewhere } from './elsewhere.tsx'
import { peerName } from './format.ts'
import { Login } from './login.tsx'
import { attempt, Notices } from './notices.tsx'
import { OverviewPage } from './overview.tsx'
import { Icon, type IconName } from './parts.tsx'
import { PeerPage } from './peer.tsx'
import { PeersPage } from './peers.tsx'
import { PinPage } from './pin.tsx'
import { PinsPage } from './pins.tsx'
import { usePolled } from './poll.ts'
import { place, to } from './route.ts'
import { hasLogin, isAway, needsLogin, server } from './server.ts'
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
  const [current = ''] = place.value.path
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
  const [page, item] = place.value.path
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
    // Reloading clears all data of the cluster from the page.
    location.reload()
  })

/** Each place begins at its top, and the browser has its name for the list of visited ones. */
const useOwnTop = (): void => {
  const [page = '', item] = place.value.path
  useEffect(() => {
    const found = PAGES.find(({ path }) => (path[0] ?? '') === page)
    document.title = found === undefined ? texts.product : `${texts.nav[found.name]} – ${texts.product}`
    scrollTo(0, 0)
  }, [page, item])
}

const Frame = () => {
  useOwnTop()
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
          {self && <small>{texts.connection.talksTo(peerName(self.id, self.peername))}</small>}
          {hasLogin.value && (
            <button type="button" class="button" onClick={logout}>
              {texts.login.leave}
            </button>
          )}
          <ThemeChoice />
        </footer>
      </aside>
      <main id="content" tabIndex={-1}>
        <div class="said" role="status">
          {isAway.value && (
            <p class="banner">
              {texts.connection.away}
              {overview && <Elsewhere overview={overview} self={self?.id} />}
            </p>
          )}
        </div>
        {overview !== undefined ? (
          <Page overview={overview} self={self} />
        ) : (
          <p class="empty">{error === undefined || isAway.value ? texts.loading : errorText(error)}</p>
        )}
      </main>
      <Notices />
    </>
  )
}

/** When a login expires, the page stays behind the login dialog, and keeps the input of the user. */
export const App = () => (
  <>
    <Frame />
    {needsLogin.value && <Login />}
  </>
)

/** A button and no link: the part behind the `#` is the place in this page. */
const skip = (): void => document.querySelector<HTMLElement>('#content')?.focus()
