import type { ClusterOverview, PeerId } from '@cluster/interface'
import { useEffect } from 'preact/hooks'
import { dashboardsOf } from './dashboards.ts'
import { texts } from './texts.ts'
import { upload } from './upload.ts'

/** Delay before failing over to another peer, which with the time to notice an outage rides out a restart. */
const FAILOVER_DELAY_MS = 4_000

/**
 * The web worker that checks which other peers are reachable. It is loaded at startup, because its script can no longer
 * be loaded once the peer that serves this page is down.
 */
const probe = new Worker('reach.js')

/** Whether navigating away would lose something: an upload, an open dialog, a selection or a pending undo. */
const hasUnsavedWork = (): boolean =>
  (upload.value !== undefined && upload.value.phase !== 'done') ||
  document.querySelector('dialog[open], .selection, .notice .action') !== null

/**
 * Shows links to the current view in the dashboards of other peers. Redirects automatically as soon as the browser can
 * reach one of those dashboards.
 */
export const Failover = ({ overview, self }: { overview: ClusterOverview; self: PeerId | undefined }) => {
  const others = dashboardsOf(overview, self, new URL(location.href))
  const urls = others.map(({ url }) => url).join(' ')
  useEffect(() => {
    if (urls === '') return
    probe.onmessage = ({ data }: MessageEvent<string | undefined>) => {
      if (data !== undefined && !hasUnsavedWork()) location.replace(`${data}${location.hash}`)
    }
    const timer = setInterval(() => hasUnsavedWork() || probe.postMessage(urls.split(' ')), FAILOVER_DELAY_MS)
    return () => {
      clearInterval(timer)
      probe.onmessage = null
    }
  }, [urls])
  if (others.length === 0) return null
  return (
    <>
      {' '}
      {texts.connection.failover}{' '}
      {others.map(({ name, url }, i) => (
        <>
          {i > 0 && ', '}
          <a key={url} href={`${url}${location.hash}`}>
            {name}
          </a>
        </>
      ))}
    </>
  )
}
