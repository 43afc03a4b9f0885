import { load } from './http-load.ts'

/** POSTs to each URL once, `clients` at a time, over keep-alive connections. Throws on an error response. */
export async function postAll(urls: readonly string[], clients: number): Promise<void> {
  const byOrigin = Map.groupBy(urls, (url) => new URL(url).origin)
  const connections = Math.ceil(clients / byOrigin.size)
  const post = ([url, all]: [string, readonly string[]]) =>
    load({ url, method: 'POST', connections, count: all.length, path: (n) => all[n]?.slice(url.length) ?? '/' })
  await Promise.all([...byOrigin].map(post))
}
