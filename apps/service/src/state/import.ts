import { importPins, type PinOverrides } from '@cluster/core'
import { ClusterError, type ErrorData, isClusterError, type Logger, type PeerId } from '@cluster/interface'
import type { LoadedPeer } from '../daemon/load-peer.ts'
import { withRequestFactors } from './request-factors.ts'
import { storedStateOf } from './stored-state.ts'

/** Options that, if set, override those of every imported pin. */
interface Overrides {
  replicationFactorMin: number
  replicationFactorMax: number
  allocations: readonly PeerId[]
}

export interface ImportRequest {
  peer: LoadedPeer
  input: AsyncIterable<Uint8Array>
  /** The name of the input, for error messages. */
  name: string
  overrides: Overrides
  /** Accept an input without pins. By default that is an error, since it usually means that the export failed. */
  allowEmpty: boolean
  allowsPublicBackups?: boolean | undefined
  logger: Logger
}

/** Replaces the state of a stopped peer with the pins from the input and returns their number. */
export async function importState(request: ImportRequest): Promise<number> {
  const { peer, input, name, overrides, allowEmpty, logger } = request
  let count = 0
  const pins = async function* () {
    const { allocations: _, ...factors } = given(overrides)
    const options = { file: name, overrides: given(overrides), limitsSize: true, withAccounts: true }
    let lines = 0
    for await (const records of importPins(input, options)) {
      lines += records.length
      yield records.map((record) => {
        const changed = withRequestFactors(record, (request) => ({ ...request, ...factors }))
        count += Number(changed === undefined)
        return changed ?? record
      })
    }
    if (lines === 0 && !allowEmpty)
      throw new ClusterError('BAD_REQUEST', {
        why: `${name}: it contains no pins. If that is intended, add --allow-empty`,
      })
  }
  try {
    await storedStateOf(peer, logger, request.allowsPublicBackups).import(pins())
    return count
  } catch (err) {
    throw isClusterError(err, 'DATA_DAMAGED') && err.data.file === name ? badInput(err.data) : err
  }
}

/** Converts DATA_DAMAGED to an input error: it is the operator's file that is corrupt, not this peer's data. */
const badInput = ({ file, offset, why }: ErrorData<'DATA_DAMAGED'>): ClusterError =>
  new ClusterError('BAD_REQUEST', { why: `${file}, byte ${offset}: ${why}` })

const given = ({ replicationFactorMin: min, replicationFactorMax: max, allocations }: Overrides): PinOverrides => ({
  ...(min > 0 && { replicationFactorMin: min }),
  ...(max > 0 && { replicationFactorMax: max }),
  ...(allocations.length > 0 && { allocations }),
})
