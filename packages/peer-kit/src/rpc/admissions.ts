import * as z from 'zod'

export const ADMISSIONS_MAX = 10_000
const PEER_ID_MAX = 128
export const ADMISSIONS_BYTES_MAX = ADMISSIONS_MAX * (PEER_ID_MAX + 32)

/**
 * For each peer that the cluster has admitted or removed, how often that has changed. An even count means admitted, and
 * an odd one removed. Of two counts, the higher is the later one.
 */
export const admissionCounts = z.record(z.string().min(1).max(PEER_ID_MAX), z.int().nonnegative())
export type AdmissionCounts = z.infer<typeof admissionCounts>

export const decodeAdmissionCounts = (json: string): AdmissionCounts => admissionCounts.parse(JSON.parse(json))
