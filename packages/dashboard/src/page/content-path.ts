import { API } from './server.ts'

// A path is a CID, followed by the names of directory entries.

export const ipfsPath = (path: readonly string[]): string => `/ipfs/${path.join('/')}`

function contentUrl(path: readonly string[], query: Readonly<Record<string, string>>): string {
  const url = new URL(`content${ipfsPath(path.map(encodeURIComponent))}`, API)
  url.search = new URLSearchParams(query).toString()
  return url.href
}

/** The URL for downloading a file from this peer. The response's name overrides that of a link, so it is in the URL. */
export const fileUrl = (path: readonly string[], name = ''): string =>
  contentUrl(path, name === '' ? {} : { filename: name })

/** The URL for downloading a directory as a tar archive. `rootName` is the name of its pin. */
export const archiveUrl = (path: readonly string[], rootName = ''): string =>
  contentUrl(path, { format: 'tar', filename: `${(path.length === 1 && rootName) || path.at(-1)}.tar` })

/** A directory may have an entry with any name. One such as `../x` would make a path lead to something else. */
export const isPathSegment = (name: string): boolean => !/^\.{0,2}$|\//.test(name)
