/**
 * A worker that reports the first of several dashboards that the browser can reach. The content security policy of the
 * page only allows requests to its own peer. The worker has a policy of its own, and gets no data of the page but these
 * URLs.
 */

const LIMIT_MS = 5_000

const ask = async (page: string): Promise<string> => {
  // With `no-cors` the answer cannot be read, but any answer shows that the peer is reachable.
  const how = { mode: 'no-cors', credentials: 'omit', cache: 'no-store' } as const
  await fetch(new URL('icon.svg', page), { ...how, signal: AbortSignal.timeout(LIMIT_MS) })
  return page
}

addEventListener('message', async ({ data }: MessageEvent<readonly string[]>) => {
  // If no page can be reached, the answer is undefined.
  postMessage(await Promise.any(data.map(ask)).catch(() => undefined))
})
