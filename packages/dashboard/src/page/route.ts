import { signal } from '@preact/signals'

export interface Place {
  /** The parts of the path, such as `pins` and a CID. */
  readonly path: readonly string[]
  readonly query: URLSearchParams
}

/** The place is behind the `#`, so that a server or a proxy need not know it. */
const read = (): Place => {
  const [path = '', query = ''] = location.hash.replace(/^#\/?/, '').split('?')
  return { path: path.split('/').filter(Boolean).map(decode), query: new URLSearchParams(query) }
}

/** A part with invalid percent-encoding is taken literally, so that a damaged link causes no error. */
const decode = (part: string): string => {
  try {
    return decodeURIComponent(part)
  } catch {
    return part
  }
}

export const place = signal(read())
addEventListener('hashchange', () => {
  place.value = read()
})

/** The address of a place, for links. Empty values are left out. */
export const to = (path: readonly string[], query: Readonly<Record<string, string | undefined>> = {}): string => {
  const set = Object.entries(query).flatMap(([key, value]) => (value ? [[key, value]] : []))
  const text = new URLSearchParams(set).toString()
  return `#/${path.map(encodeURIComponent).join('/')}${text && `?${text}`}`
}

/** Goes to a place. With `replace` the current place is removed from the history of the browser. */
export const go = (address: string, { replace = false } = {}): void => {
  if (!replace) location.hash = address
  else {
    history.replaceState(null, '', address)
    place.value = read()
  }
}
