import * as z from 'zod'

const peerLinks = z.object({
  peername: z.string(),
  /** The members that the peer can reach. */
  peers: z.array(z.string()).readonly(),
  /** The members that it reaches with a relay's help, or did last time. */
  relayed: z.array(z.string()).readonly().optional(),
  /** The peer's IPFS node and the nodes that it is connected to. Absent if IPFS does not respond. */
  ipfs: z.object({ id: z.string(), swarm: z.array(z.string()).readonly() }).optional(),
})
/** One peer's part of the connection graph. */
export type PeerLinks = z.infer<typeof peerLinks>

export const decodePeerLinks = (json: string): PeerLinks => peerLinks.parse(JSON.parse(json))
