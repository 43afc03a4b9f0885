import { ADMIN } from '../src/accounts.ts'
import type { Peer } from '../src/peer.ts'

/** The file `recording.json` of an archive: what a user has stored with a release, and what that release has listed. */
export interface Recording {
  /** In Unix milliseconds. */
  readonly stoppedAt: number
  /** The JSON values of each response, by route. */
  readonly lists: Record<string, unknown[]>
  /** The uploaded bytes in base64, by `CID/PATH`. */
  readonly files: Record<string, string>
  /** The roots that were unpinned, and are in their grace period. */
  readonly removed: string[]
  /** By account. */
  readonly tokens: Record<string, string>
  /** What the gateway serves, by URL, and the URLs that were taken down. */
  readonly pages: Record<string, string>
  readonly blocked: string[]
}

export const DOMAIN = 'gateway.example'
/** The name does not resolve, so the events stay in the queue. */
export const WEBHOOK = { url: 'http://receiver.invalid/events', secret: `whsec_${'A'.repeat(43)}=` }

export const LISTS = [
  '/allocations?filter=all',
  '/history',
  '/accounts',
  '/tokens',
  '/requests?limit=100',
  '/sites',
  '/denylist',
  '/peers/admin-state',
  '/moves',
] as const

export const AS_ADMIN = `Basic ${btoa(`${ADMIN.user}:${ADMIN.password}`)}`

/** Bypasses the client, whose defaults would hide a missing field. */
export async function list(peer: Peer, route: string, authorization = AS_ADMIN) {
  const response = await fetch(`${peer.restUrl}${route}`, { headers: { authorization } })
  const lines = response.ok ? (await response.text()).split('\n').filter((line) => line !== '') : []
  return { status: response.status, items: lines.map((line): unknown => JSON.parse(line)) }
}
