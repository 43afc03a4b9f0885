import { signal } from '@preact/signals'

export interface Route {
  /** The path segments, such as `pins` and a CID. */
  readonly path: readonly string[]
  readonly query: URLSearchParams
}

/** The route is in the URL fragment, so servers and proxies need no routing rules. */
const read = (): Route => {
  const [path = '', query = ''] = location.hash.replace(/^#\/?/, '').split('?')
  return { path: path.split('/').filter(Boolean).map(decode), query: new URLSearchParams(query) }
}

/** A segment with invalid percent-encoding is taken literally, so a mangled link causes no error. */
const decode = (part: string): string => {
  try {
    return decodeURIComponent(part)
  } catch {
    return part
  }
}

export const route = signal(read())
addEventListener('hashchange', () => {
  route.value = read()
})

/** Builds the URL of a route, for links. Empty query values are omitted. */
export const to = (path: readonly string[], query: Readonly<Record<string, string | undefined>> = {}): string => {
  const set = Object.entries(query).flatMap(([key, value]) => (value ? [[key, value]] : []))
  const text = new URLSearchParams(set).toString()
  return `#/${path.map(encodeURIComponent).join('/')}${text && `?${text}`}`
}

/** Navigates to a route. With `replace`, it replaces the current entry in the browser history. */
export const go = (address: string, { replace = false } = {}): void => {
  if (!replace) location.hash = address
  else {
    history.replaceState(null, '', address)
    route.value = read()
  }
}
