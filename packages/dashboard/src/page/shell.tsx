import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Icon, type IconName } from './components.tsx'
import { attempt, Notices } from './notices.tsx'
import { route, to } from './route.ts'
import { server } from './server.ts'
import { StaleBanner, stalenessOf } from './staleness.tsx'
import { texts } from './texts.ts'
import { ThemeChoice } from './theme.tsx'
import { viewer } from './viewer.ts'

export interface NavItem {
  readonly name: keyof Omit<typeof texts.nav, 'label'>
  readonly icon: IconName
  readonly path: readonly string[]
}

export const logout = () =>
  attempt(async () => {
    await server.logout()
    // Reloading clears all cluster data from the page.
    location.reload()
  })

/**
 * Handles "Skip to content". That control is a button rather than a `#content` link, because the URL fragment is used
 * for routing.
 */
const skip = (): void => document.querySelector<HTMLElement>('#content')?.focus()

/** The layout around every view. */
export const Shell = ({
  pages,
  current,
  note,
  failover,
  removedAt,
  children,
}: {
  pages: readonly NavItem[]
  current?: NavItem | undefined
  /** A line of small print in the sidebar. */
  note?: string | undefined
  failover?: ComponentChildren
  /** If the peer has left the cluster, when it was last seen as a member. */
  removedAt?: number | undefined
  children: ComponentChildren
}) => {
  const [isMenuOpen, setMenuOpen] = useState(false)
  const user = viewer.value?.account?.name ?? viewer.value?.user
  const staleness = stalenessOf(removedAt)
  useEffect(() => {
    setMenuOpen(false)
    document.title = current === undefined ? texts.product : `${texts.nav[current.name]} – ${texts.product}`
    scrollTo(0, 0)
  }, [current, route.value.path.join('/')])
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
        <nav aria-label={texts.nav.label}>
          {pages.map((page) => (
            <a key={page.name} href={to(page.path)} aria-current={page === current ? 'page' : undefined}>
              <Icon name={page.icon} />
              {texts.nav[page.name]}
            </a>
          ))}
        </nav>
        <button
          type="button"
          class="plain menu"
          aria-label={texts.menu}
          aria-expanded={isMenuOpen}
          onClick={() => setMenuOpen(!isMenuOpen)}
        >
          <Icon name="menu" />
        </button>
        <footer>
          {user && <small>{texts.login.loggedInAs(user)}</small>}
          {note && <small>{note}</small>}
          {user && (
            <button type="button" class="button" onClick={logout}>
              {texts.login.logout}
            </button>
          )}
          <ThemeChoice />
        </footer>
      </aside>
      <main id="content" class={staleness && 'stale'} tabIndex={-1}>
        <div class="announcements" role="status">
          {staleness && <StaleBanner {...staleness} failover={failover} />}
        </div>
        {children}
      </main>
      <Notices />
    </>
  )
}
