import type { LeaderService, PeerMethods } from '../../packages/core/src/index.ts'
import type { PeerProgress, RaftStatus } from '../../packages/raft/src/index.ts'
import type { Route } from '../../packages/rest-api/src/contract/index.ts'
import type { Handlers } from '../../packages/rpc/src/index.ts'

/** Fails to compile if a released interface requires a member that an implementation for 1.0.0 lacks. */

type RequiredKeys<T> = { [K in keyof T]-?: Partial<Pick<T, K>> extends Pick<T, K> ? never : K }[keyof T]
type RequiresOnly<_Required extends Released, Released> = true

export type Implementations = [
  RequiresOnly<RequiredKeys<LeaderService>, 'addPeer' | 'logPin' | 'logUnpin' | 'readIndex' | 'rmPeer'>,
  RequiresOnly<RequiredKeys<PeerProgress>, 'id' | 'match' | 'next' | 'silentTicks' | 'state' | 'suffrage'>,
  RequiresOnly<
    RequiredKeys<RaftStatus>,
    | 'applied'
    | 'commit'
    | 'committedConfiguration'
    | 'configuration'
    | 'configurationIndex'
    | 'group'
    | 'id'
    | 'lastIndex'
    | 'leader'
    | 'memory'
    | 'progress'
    | 'role'
    | 'snapshotIndex'
    | 'tailBytes'
    | 'tailEntries'
    | 'term'
    | 'ticksSinceLeader'
  >,
  RequiresOnly<RequiredKeys<Route>, 'answer' | 'body' | 'method' | 'open' | 'path' | 'query' | 'text'>,
  RequiresOnly<RequiredKeys<Handlers<PeerMethods>>, never>,
]
