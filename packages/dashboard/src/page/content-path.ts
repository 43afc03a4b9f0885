import { API } from './server.ts'

// A path is a CID, followed by the names of directory entries.

export const ipfsPath = (path: readonly string[]): string => `/ipfs/${path.join('/')}`

/** The URL for downloading a file from this peer. */
export const fileUrl = (path: readonly string[]): string =>
  new URL(`content${ipfsPath(path.map(encodeURIComponent))}`, API).href

/** The URL for downloading a directory as a tar archive. */
export const archiveUrl = (path: readonly string[]): string => `${fileUrl(path)}?format=tar`

/** A directory may have an entry with any name. One such as `../x` would make a path lead to something else. */
export const isPathSegment = (name: string): boolean => !/^\.{0,2}$|\//.test(name)
