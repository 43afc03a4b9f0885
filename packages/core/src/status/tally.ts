import { type CidText, isUnderReplicated, type PeerId, type ReplicaHealth } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import { countOf } from '../replicas/observed.ts'
import type { Survey } from '../replicas/survey.ts'

export interface Tally extends ReplicaHealth {
  /** The under-replicated pins. */
  readonly cids: CidSet
  readonly example: { underReplicated?: CidText; unavailable?: CidText }
  /** The number of pins that the reconciler should check. */
  readonly exceptions: number
  /** Identifies the inputs of this count. */
  readonly fingerprint: string
}

/**
 * Counts the under-replicated and unavailable pins from the members' replica reports. Returns `last` if the inputs are
 * unchanged.
 */
export async function tallyOf(survey: Survey, inMaintenance: readonly PeerId[], last?: Tally): Promise<Tally> {
  const fingerprint = `${survey.fingerprint} ${inMaintenance}`
  if (last?.fingerprint === fingerprint) return last
  const example: Tally['example'] = {}
  const tally = { underReplicated: 0, unavailable: 0, cids: new CidSet(), example, exceptions: 0, fingerprint }
  for await (const chunk of survey.exceptions()) {
    tally.exceptions += chunk.length
    for (const observed of chunk) {
      const { cid } = observed.pin
      const count = countOf(observed, inMaintenance)
      if (!isUnderReplicated(count)) continue
      tally.cids.add(cid)
      if (tally.underReplicated++ === 0) example.underReplicated = cid
      if (count.confirmed === 0 && tally.unavailable++ === 0) example.unavailable = cid
    }
  }
  return tally
}
