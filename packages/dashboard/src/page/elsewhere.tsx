import type { ClusterOverview, PeerId } from '@cluster/interface'
import { useEffect } from 'preact/hooks'
import { dashboardsOf } from './dashboards.ts'
import { texts } from './texts.ts'
import { upload } from './upload.ts'

/** How long to wait before the page moves to another peer. A restart of a peer takes less time. */
const PATIENCE_MS = 6_000

/** The worker is loaded at once: when it is needed, the peer that serves it is away. */
const reach = new Worker('reach.js')

/** Whether something would be lost elsewhere: files on their way, an open window, a selection, an undo. */
const isAtWork = (): boolean =>
  (upload.value !== undefined && upload.value.phase !== 'done') ||
  document.querySelector('dialog[open], .selection, .notice .action') !== null

/** Links to the same view on other peers, and opens it by itself when the browser reaches one of these peers. */
export const Elsewhere = ({ overview, self }: { overview: ClusterOverview; self: PeerId | undefined }) => {
  const others = dashboardsOf(overview, self, new URL(location.href))
  const urls = others.map(({ url }) => url).join(' ')
  useEffect(() => {
    if (urls === '') return
    reach.onmessage = ({ data }: MessageEvent<string | undefined>) => {
      if (data !== undefined && !isAtWork()) location.replace(`${data}${location.hash}`)
    }
    const timer = setInterval(() => isAtWork() || reach.postMessage(urls.split(' ')), PATIENCE_MS)
    return () => {
      clearInterval(timer)
      reach.onmessage = null
    }
  }, [urls])
  if (others.length === 0) return null
  return (
    <>
      {' '}
      {texts.connection.elsewhere}{' '}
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
