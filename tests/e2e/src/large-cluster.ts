import type { Page } from 'playwright-core'

const CITIES = ['amsterdam', 'frankfurt', 'helsinki', 'sao-paulo', 'singapore']
const POINTS = 500
const STEP_MS = 600_000

/**
 * Makes a dashboard see 100 peers with days of history, by replacing the responses that grow with the cluster. `real` is
 * the overview of a real cluster, whose first peer is the template. Every 20th peer is unreachable.
 */
export async function showLargeCluster(page: Page, real: { peers: readonly Record<string, unknown>[] }): Promise<void> {
  const peers = Array.from({ length: 100 }, (_, i) => {
    const fill = (1 + ((i * 37) % 100)) * 2e9
    const free = 3e12 - 12 * fill
    const isDown = i % 20 === 7
    return {
      ...real.peers[0],

      peer: `12D3KooW${String(i).padStart(44, 'x')}`,
      peername: `storage-${CITIES[i % CITIES.length]}-${i}.example.org`,
      used_bytes: 4e12 - free,
      free_bytes: free,
      state: i === 50 ? 'draining' : 'active',
      dashboards: [],
      status: { ...(real.peers[0]?.status as object), role: i === 0 ? 'leader' : 'follower' },
      ...(isDown && { error: 'dial failed', status: null, work: null, used_bytes: null, free_bytes: null }),
      fill,
      free,
      isDown,
    }
  })
  const now = Date.now()
  const history = (name: string, value: (peer: (typeof peers)[number], step: number) => number) => {
    const pointsOf = (peer: (typeof peers)[number]) =>
      Array.from({ length: POINTS }, (_, step) => [now - (POINTS - 1 - step) * STEP_MS, Math.round(value(peer, step))])
    const json = peers.map((peer) => ({ peer: peer.peer, points: pointsOf(peer) }))
    return page.route(`**/monitor/history/${name}`, (route) => route.fulfill({ json }))
  }
  await history('freespace', ({ free, fill }, step) => free + fill * (1 - step / POINTS))
  await history('pins_completed', (_, step) => 400 * step + 6_000 * Math.sin(step / 23))
  await history('pinqueue', (_, step) => Math.max(0, 30 * Math.cos(step / 23)))
  await page.route('**/overview', (route) => route.fulfill({ json: { ...real, peers, conditions: undefined } }))
  const up = peers.flatMap(({ peer, isDown }) => (isDown ? [] : [peer]))
  const links = Object.fromEntries(peers.map(({ peer, isDown }) => [peer, isDown ? [] : up]))
  await page.route('**/health/graph', (route) => route.fulfill({ json: { cluster_id: up[0], cluster_links: links } }))
}
