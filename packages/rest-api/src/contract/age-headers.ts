import type { StateAge } from '@cluster/interface'

/**
 * The response headers that describe the peer's copy of the pinset: the index of the last applied log entry, and how
 * stale the copy may be. The second header is omitted if the staleness is unknown.
 */
export const AGE_HEADERS = { appliedIndex: 'X-Cluster-Applied-Index', ageMs: 'X-Cluster-Age-Ms' } as const

/** The header names in lower case, which is how Node and fastify store them. */
const APPLIED_INDEX = AGE_HEADERS.appliedIndex.toLowerCase()
const AGE_MS = AGE_HEADERS.ageMs.toLowerCase()

export const setAge = (
  response: { setHeader(name: string, value: string): void },
  { appliedIndex, ageMs }: StateAge,
): void => {
  response.setHeader(APPLIED_INDEX, String(appliedIndex))
  if (ageMs !== undefined) response.setHeader(AGE_MS, String(Math.round(ageMs)))
}

const integerOf = (text: string | undefined): number | undefined =>
  text !== undefined && /^\d{1,16}$/.test(text) ? Number(text) : undefined

/** Returns undefined if the headers are missing, as with Go peers. */
export const parseAge = (header: (name: string) => string | undefined): StateAge | undefined => {
  const appliedIndex = integerOf(header(APPLIED_INDEX))
  if (appliedIndex === undefined) return undefined
  return { appliedIndex, ageMs: integerOf(header(AGE_MS)) }
}
