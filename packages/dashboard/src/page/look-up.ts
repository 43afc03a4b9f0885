import { contentPath, type Pin, pinViews } from '@cluster/interface'
import { type CallOptions, RestError } from '@cluster/rest-api/client'
import { server } from './server.ts'

type Content = { cid: string } | { path: string }

/** Parses the user's input: a CID, a path, or a gateway URL. */
export function contentIn(text: string): Content | undefined {
  const path = text.trim() === '' ? undefined : contentPath(text)
  const cid = /^\/ipfs\/([^/]+)\/?$/.exec(path ?? '')?.[1]
  return cid !== undefined ? { cid } : path === undefined ? undefined : { path }
}

/** Resolves content to its CID and to the administrators' pin of it, whose options a new pin would overwrite. */
export async function lookUp(
  content: Content,
  call: CallOptions = {},
): Promise<{ cid: string; existing?: Pin | undefined }> {
  // A pin for all peers needs no allocation, so this dry run only resolves the path.
  const everywhere = { replicationFactorMin: -1, replicationFactorMax: -1 }
  const { cid } = 'cid' in content ? content : await server.pinPathDryRun(content.path, everywhere, call)
  try {
    const existing = pinViews(await server.allocation(cid, call)).own
    return { cid, existing }
  } catch (err) {
    if (err instanceof RestError && err.code === 'PIN_NOT_FOUND') return { cid }
    throw err
  }
}
