// What a site's host adds to a response: a charset, `_headers` and compression. See docs/reference/site-headers.md.
import { crc32 } from 'node:zlib'
import { fileContent } from '@cluster/exporter'
import { isClusterError } from '@cluster/interface'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import { type Answer, bytesOf, type Content, refusal, varyingBy } from './answer.ts'
import { withDefaultCharset } from './charset.ts'
import { type Coding, Decompressor, ENCODED_HEAD_BYTES, isCoding, isEncoded } from './codings.ts'
import { acceptsCoding, Compressor, isCompressible } from './compression.ts'
import { withoutFileHeaders } from './headers/policy.ts'
import { HEADERS_BYTES_MAX, type HeaderRule, headersFor, parseHeaders, RESPONSE_BYTES_MAX } from './headers/rules.ts'
import { typeOfName } from './media-type.ts'
import type { Context } from './representations.ts'

/** The key is the CID object of a cached path, so an entry lasts as long as that does. */
const checkedCodings = new WeakMap<CID, Partial<Record<Coding, boolean>>>()

async function isStoredAs(coding: Coding, cid: CID, file: Content): Promise<boolean> {
  const known = checkedCodings.getOrInsert(cid, {})
  known[coding] ??= isEncoded(coding, await bytesOf(file, ENCODED_HEAD_BYTES))
  return known[coding]
}

const decodedType = ({ name }: Content): string =>
  typeOfName(name.replace(/\.(gz|br|zst)$/i, '')) ?? 'application/octet-stream'

export class SiteDelivery {
  /** Parsed `_headers` files, by the site's root. `maxSize` counts their bytes; the rules take about 30 times as much. */
  readonly #rules = new LRUCache<string, readonly HeaderRule[]>({ maxSize: 8 * HEADERS_BYTES_MAX, max: 10_000 })
  readonly #compressor = new Compressor()
  readonly #decompressor = new Decompressor()

  /** Calls `resolve` after it has read `_headers`, because a reader watches only its last file for a takedown. */
  async answer(context: Context, resolve: () => Promise<Answer>): Promise<Answer> {
    const { request, target } = context
    const matched = headersFor(await this.#rulesOf(context), request.host, target.names)
    if (matched === undefined)
      return refusal(500, `_headers gives this path too many placeholders, or more than ${RESPONSE_BYTES_MAX} bytes`)
    const answer = await resolve()
    const { body } = answer
    if (typeof body === 'string' || body.cid === undefined)
      return { ...answer, siteHeaders: withoutFileHeaders(matched) }

    // A single-page app answers for any missing path with its page, which must not be cached as that path.
    const isSubstitute = answer.status !== 200 || (answer.isFallback && body.type.startsWith('text/html'))
    const siteHeaders = isSubstitute ? withoutFileHeaders(matched) : matched
    const declaredType = siteHeaders.get('content-type')?.at(-1)
    // A 304 cannot remove a header from a browser's copy, so other headers need another ETag.
    const etag =
      siteHeaders.size === 0 ? body.etag : `${body.etag.slice(0, -1)}.${crc32(JSON.stringify([...siteHeaders]))}"`
    const accepts = (coding: string) => acceptsCoding(coding, request.headers['accept-encoding'])
    const negotiated = (sent: Content) => varyingBy({ ...answer, siteHeaders, body: sent }, ['Accept-Encoding'])

    const coding = matched.get('content-encoding')?.at(-1)
    if (isCoding(coding) && (await isStoredAs(coding, body.cid, body))) {
      const { name } = body
      const type = declaredType ?? decodedType(body)
      if (accepts(coding)) return negotiated({ ...body, type, etag, encoding: coding })
      const read = () => this.#decompressor.decode(coding, name, body.read())
      return negotiated({ name, type, etag: `${etag.slice(0, -1)}.identity"`, read })
    }

    const type = declaredType ?? body.type.replace(/;.*/, '')
    const file = { ...body, etag, type: await withDefaultCharset(type, body.cid, body) }
    if (!isCompressible(file) || siteHeaders.get('cache-control')?.some((value) => /no-transform/i.test(value)))
      return { ...answer, siteHeaders, body: file }

    const isGzip = request.headers.range === undefined && accepts('gzip')
    return negotiated(isGzip ? await this.#compressor.compress(body.cid.toString(), file) : file)
  }

  async #rulesOf({ target, dag }: Context): Promise<readonly HeaderRule[]> {
    const root = target.root.toString()
    const known = this.#rules.get(root)
    if (known?.length === 0) return known
    try {
      const entity = await dag.find(['_headers'])
      if (known !== undefined) return known
      const file = entity && (await dag.nodeUnlessDirectory(entity))
      const bytes =
        file?.type === 'file'
          ? await bytesOf({ read: (range) => fileContent(dag.get, file, range) }, HEADERS_BYTES_MAX + 1)
          : new Uint8Array()
      const { rules } = parseHeaders(bytes)
      this.#rules.set(root, rules, { size: bytes.length + 1 })
      return rules
    } catch (err) {
      // A takedown of `_headers` is not one of the whole site.
      if (isClusterError(err, 'CONTENT_BLOCKED')) return []
      throw err
    }
  }
}
