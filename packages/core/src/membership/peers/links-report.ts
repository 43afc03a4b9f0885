import * as z from 'zod'

/** Enough for every member of the largest supported cluster. */
export const UNREACHABLE_MAX = 256

const peer = z.string().max(128)
const report = z.object({
  /** The members that did not reply when this peer last asked for their replicas. Absent until it has asked. */
  unreachable: z.array(peer).max(UNREACHABLE_MAX).readonly().optional(),
  /** The members that this peer cannot connect to without a relay, even if a hole is punched. Absent if there are none. */
  relayed: z.array(peer).max(UNREACHABLE_MAX).readonly().optional(),
  /** Set if this peer relays for others. */
  isRelay: z.boolean().optional(),
  /** When this peer last heard from a leader, in Unix milliseconds. Absent while it hears from one. */
  cutOffAt: z.number().optional(),
  /** Set by a leader that leaves the coordinator's role to another peer. */
  coordinator: peer.optional(),
})
/** What a peer says in its pings about its links. Go peers say nothing. */
export type LinksReport = z.infer<typeof report>

const ping = z.object({ links: report })

export function linksReportOf(pingValue: string): LinksReport | undefined {
  try {
    return ping.safeParse(JSON.parse(pingValue)).data?.links
  } catch {
    // A malformed ping says nothing about links.
    return undefined
  }
}
