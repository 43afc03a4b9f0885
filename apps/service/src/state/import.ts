import { createHash } from 'node:crypto'
import { type Endings, importPins, initialVoters, lineOfRecord, type PinOverrides } from '@cluster/core'
import {
  type BackupTrailer,
  ClusterError,
  type ErrorData,
  errorText,
  isClusterError,
  type Logger,
  type PeerId,
} from '@cluster/interface'
import { checkBackup } from '@cluster/runtime/backup'
import type { Rereadable } from '@cluster/runtime/rereadable'
import { modeOf } from '../config/consensus.ts'
import type { LoadedPeer } from '../daemon/load-peer.ts'
import { amendedRecords, type Judgement, judgeFile, type PeerCopies } from './known-endings.ts'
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
  /** From `judgeImport`. Undefined if the peer has nothing on record. */
  endings?: Endings | undefined
  logger: Logger
}

/** Undefined for an export. */
export const trailerOfImport = (input: Rereadable): Promise<BackupTrailer | undefined> =>
  checkBackup(input.read(), input.name).catch((err: unknown) =>
    isClusterError(err, 'BACKUP_DAMAGED') ? undefined : Promise.reject(err),
  )

/** Reads the input, which may be an export or a backup, and compares it with what the peer has on record. */
export async function judgeImport(copies: PeerCopies, input: Rereadable): Promise<Judgement> {
  const { name } = input
  const hash = createHash('sha256')
  for await (const chunk of input.read()) hash.update(chunk)
  const trailer = await trailerOfImport(input)
  const lines = async function* () {
    for await (const records of importPins(input.read(), { file: name, withAccounts: true }))
      yield records.map((record) => {
        try {
          return lineOfRecord(record)
        } catch (err) {
          const why = `cannot import ${Buffer.from(record).toString().slice(0, 80)}: ${errorText(err)}`
          throw new ClusterError('BAD_REQUEST', { why }, { cause: err })
        }
      })
  }
  return judgeFile(copies, lines(), { trailer, sha256: trailer?.sha256 ?? hash.digest('hex') }).catch(
    asInputError(name),
  )
}

/**
 * The peers of an `init_peerset` must all import the same pins, but each has its own records. So they can apply none.
 * Throws BAD_REQUEST if that would revive something.
 */
export function applicableEndings({ config, identity }: LoadedPeer, endings: Endings): Endings | undefined {
  const mode = modeOf(config)
  if (mode.name !== 'raft' || initialVoters(mode.section.init_peerset, identity.id).length === 1) return endings
  if (endings.list.length === 0) return undefined
  const why = `the input would revive tokens, accounts or links that have ended (${endings.list.length}), and the peers in init_peerset cannot leave those out alike. Fix: empty init_peerset, and import on this peer alone. Then run \`state cleanup\` on the others, and start them with --bootstrap`
  throw new ClusterError('BAD_REQUEST', { why })
}

/** Replaces the state of a stopped peer with the pins from the input and returns their number. */
export async function importState(request: ImportRequest): Promise<number> {
  const { peer, input, name, overrides, allowEmpty, endings, logger } = request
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
  await storedStateOf(peer, logger, request.allowsPublicBackups)
    .import(endings ? amendedRecords(endings, pins()) : pins())
    .catch(asInputError(name))
  return count
}

const asInputError =
  (name: string) =>
  (err: unknown): never => {
    throw isClusterError(err, 'DATA_DAMAGED') && err.data.file === name ? badInput(err.data) : err
  }

/** Converts DATA_DAMAGED to an input error: it is the operator's file that is corrupt, not this peer's data. */
const badInput = ({ file, offset, why }: ErrorData<'DATA_DAMAGED'>): ClusterError =>
  new ClusterError('BAD_REQUEST', { why: `${file}, byte ${offset}: ${why}` })

const given = ({ replicationFactorMin: min, replicationFactorMax: max, allocations }: Overrides): PinOverrides => ({
  ...(min > 0 && { replicationFactorMin: min }),
  ...(max > 0 && { replicationFactorMax: max }),
  ...(allocations.length > 0 && { allocations }),
})
