import { useState } from 'preact/hooks'
import { Empty, Panel } from './components.tsx'
import { usePolled } from './poll.ts'
import { server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.settings

/** The settings of a peer, with a search field. */
export const PeerSettings = ({ peer }: { peer: string }) => {
  // The request fails for Go peers and unreachable peers. No settings are shown for them.
  const { value } = usePolled((signal) => server.peerConfig(peer, { signal }).catch(() => []), 30_000, peer)
  const [search, setSearch] = useState('')
  const terms = search.toLowerCase().split(/\s+/)
  const found = value?.filter((each) => terms.every((word) => `${each.key} ${each.value}`.toLowerCase().includes(word)))
  return (
    <Panel
      title={t.title}
      more={
        value !== undefined &&
        value.length > 0 && (
          <input
            type="search"
            value={search}
            placeholder={t.hint}
            aria-label={t.search}
            onInput={(event) => setSearch(event.currentTarget.value)}
          />
        )
      }
    >
      {found === undefined || found.length === 0 ? (
        <Empty>{value === undefined ? texts.loading : value.length === 0 ? t.none : t.noMatch}</Empty>
      ) : (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users can only scroll a focusable element.
        <section class="settings" tabIndex={0} aria-label={t.title}>
          <dl>
            {found.map(({ key, value: text, origin }) => (
              <div key={key}>
                <dt class="mono">{key}</dt>
                <dd class="mono">{text}</dd>
                <dd title={origin}>
                  <small>{origin.split('/').at(-1)}</small>
                </dd>
              </div>
            ))}
          </dl>
        </section>
      )}
    </Panel>
  )
}
