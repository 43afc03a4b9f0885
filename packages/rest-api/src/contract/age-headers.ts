import type { StateAge } from '@cluster/interface'

/** Headers with the index and the age of the pinset from which a peer answers. The age is missing if it is not known. */
export const AGE_HEADERS = { appliedIndex: 'X-Cluster-Applied-Index', ageMs: 'X-Cluster-Age-Ms' } as const

/** Node and fastify keep the names of headers in small letters. */
const APPLIED_INDEX = AGE_HEADERS.appliedIndex.toLowerCase()
const AGE_MS = AGE_HEADERS.ageMs.toLowerCase()

export const setAge = (
  answer: { setHeader(name: string, value: string): void },
  { appliedIndex, ageMs }: StateAge,
): void => {
  answer.setHeader(APPLIED_INDEX, String(appliedIndex))
  if (ageMs !== undefined) answer.setHeader(AGE_MS, String(Math.round(ageMs)))
}

const integerOf = (text: string | undefined): number | undefined =>
  text !== undefined && /^\d{1,16}$/.test(text) ? Number(text) : undefined

/** Undefined if the headers are missing, as with Go peers. */
export const parseAge = (header: (name: string) => string | undefined): StateAge | undefined => {
  const appliedIndex = integerOf(header(APPLIED_INDEX))
  if (appliedIndex === undefined) return undefined
  return { appliedIndex, ageMs: integerOf(header(AGE_MS)) }
}
