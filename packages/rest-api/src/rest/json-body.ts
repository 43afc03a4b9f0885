import { badRequest, errorText } from '@cluster/interface'
import type { BodySchema } from '@cluster/interface/api'
import type * as z from 'zod'
import { ZOD } from '../contract/body-zod.ts'
import { parseRequestJson } from '../http/request-json.ts'
import type { RestRequest } from '../http/rest-request.ts'

const BODY_LIMIT = 64 * 1024
/** An error that listed every problem could be many times as large as the body. */
const PROBLEMS_MAX = 10
const PROBLEM_LENGTH_MAX = 500

/** Reads a JSON body. Unknown keys and query parameters are rejected: an ignored expiry or limit would grant too much. */
export async function bodyOf<Body extends z.ZodType>(
  { bodySchema, query }: { readonly query: readonly unknown[]; readonly bodySchema?: BodySchema<Body> },
  request: RestRequest,
  limit = BODY_LIMIT,
): Promise<z.output<Body>> {
  if (bodySchema === undefined) throw new TypeError('the route has no schema for its body')
  const [parameter] = query.length > 0 ? [] : request.query.keys()
  if (parameter !== undefined) throw badRequest(`unknown parameter ${parameter}: this route takes a JSON body`)
  const text = new TextDecoder().decode(await request.body(limit))
  let json: unknown
  try {
    json = parseRequestJson(text)
  } catch (err) {
    throw badRequest(`error decoding request body: ${errorText(err)}`, err)
  }
  const result = bodySchema(ZOD).safeParse(json)
  if (result.success) return result.data
  const { issues } = result.error
  const problems = issues
    .slice(0, PROBLEMS_MAX)
    .map(({ path, message }) => [path.join('.'), message].filter(Boolean).join(': ').slice(0, PROBLEM_LENGTH_MAX))
  if (issues.length > PROBLEMS_MAX) problems.push(`and ${issues.length - PROBLEMS_MAX} more`)
  throw badRequest(`invalid request body: ${problems.join('; ')}`)
}
