import { type AddedOutput, type AddOptions, type ChangeOptions, ClusterError } from '@cluster/interface'
import type { UploadOwner } from '../../content/index.ts'
import { checkedPin, withoutPeers } from '../plan.ts'
import type { AccountRequests } from './requests.ts'

/** For each account, the bytes of its running uploads through this peer. They share what is left of its quota. */
export type RunningBytes = Map<string, number>

const REFUSED: readonly (readonly [keyof AddOptions, string])[] = [
  ['shard', 'shard'],
  ['local', 'local'],
  ['noPin', 'no-pin'],
]

/** Runs an upload for an account. It stops as soon as its blocks exceed the quota. */
export async function* upload(
  requests: AccountRequests,
  running: RunningBytes,
  { addOptions, options }: { readonly addOptions: AddOptions; readonly options: ChangeOptions },
  run: (addOptions: AddOptions, owner: UploadOwner) => AsyncIterable<AddedOutput>,
): AsyncGenerator<AddedOutput> {
  const { deps, name } = requests
  const { store } = deps
  await requests.begin(['add'], options)
  for (const [option, text] of REFUSED)
    if (addOptions[option])
      throw new ClusterError('BAD_REQUEST', { why: `an account cannot add with the option ${text}` })
  const { replicationFactorMin, replicationFactorMax } = checkedPin(deps, name, { ...addOptions, cid: '' })
  const assertRoom = (quota: 'pins' | 'bytes', more: number) => {
    const limit = store.account(name).quota[quota]
    const needed = store.tables.usage(name)[quota] + more
    if (limit !== undefined && needed > limit) throw new ClusterError('QUOTA_EXCEEDED', { quota, limit, needed })
  }
  assertRoom('pins', 1)
  let own = 0
  const count = (bytes: number): number => {
    const total = (running.get(name) ?? 0) + bytes
    own += bytes
    if (total === 0) running.delete(name)
    else running.set(name, total)
    return total
  }
  const owner: UploadOwner = {
    onBlock: (bytes) => assertRoom('bytes', count(bytes)),
    async pin(pin, size) {
      // The DAG of a CAR file can link to blocks that are not in the file, so its size is only a lower bound.
      const sized = size === undefined ? { size: own } : { size, isSizeFinal: true as const }
      // From here on, the state machine counts these bytes.
      count(-Math.min(own, sized.size))
      const put = await requests.planPlain(pin, { ...options, allocations: pin.allocations })
      await requests.commit({ ...put, request: { ...put.request, ...sized } }, options)
    },
  }
  try {
    for await (const output of run({ ...addOptions, replicationFactorMin, replicationFactorMax }, owner))
      yield { ...output, allocations: output.allocations && [] }
  } catch (err) {
    withoutPeers(err)
  } finally {
    count(-own)
  }
}
