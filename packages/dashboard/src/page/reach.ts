/**
 * A web worker that receives a list of dashboard URLs and reports the first reachable one. The page cannot probe them
 * itself, because its content security policy only allows requests to its own peer. The worker has a separate policy,
 * and receives nothing from the page except the URLs.
 */

const TIMEOUT_MS = 5_000

const probe = async (page: string): Promise<string> => {
  // With `no-cors` the response is opaque, but any response shows that the peer is reachable.
  const options = { mode: 'no-cors', credentials: 'omit', cache: 'no-store' } as const
  await fetch(new URL('icon.svg', page), { ...options, signal: AbortSignal.timeout(TIMEOUT_MS) })
  return page
}

addEventListener('message', async ({ data }: MessageEvent<readonly string[]>) => {
  // Replies with undefined if no dashboard is reachable.
  postMessage(await Promise.any(data.map(probe)).catch(() => undefined))
})
