import { type AbortOptions, type CidText, ClusterError, errorText, type Pin, PinType } from '@cluster/interface'
import { DAG_READ_TIMEOUT_MS, isIpfsUnreachable, partsOf } from '@cluster/peer-kit'
import { within } from '@cluster/runtime'
import type { WriteDeps } from '../deps.ts'

/** Yields the meta pins of the latest pinset. */
export async function* shardedRoots({ policy, state }: WriteDeps, options: AbortOptions): AsyncGenerator<Pin> {
  await policy.catchUp(options)
  for await (const chunk of state.list(options)) yield* chunk.filter(({ type }) => type === PinType.meta)
}

/** Returns the shards and cluster DAG nodes of a meta pin. Throws SHARDS_UNKNOWN. */
export const partsOfRoot = (deps: WriteDeps, root: Pin, options: AbortOptions): Promise<readonly CidText[]> =>
  within(deps.clock, DAG_READ_TIMEOUT_MS, options, (to) => partsOf(deps, root, to)).catch((err: unknown) => {
    options.signal?.throwIfAborted()
    if (isIpfsUnreachable(err)) throw err
    throw new ClusterError('SHARDS_UNKNOWN', { root: root.cid, why: errorText(err) }, { cause: err })
  })
