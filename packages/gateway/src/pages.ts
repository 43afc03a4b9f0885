// The HTML that the gateway generates. Tools read Kubo's listings, so the links have the same markup.
import { createHash } from 'node:crypto'
import { type DirectoryLink, directoryEntries, type GetBlock, nodeOf } from '@cluster/exporter'
import { encodeName, encodePath } from '@cluster/exporter/site'
import type { Answer, ResponseKind } from './answer.ts'
import type { Entity } from './dag-reader.ts'
import type { Target } from './routing.ts'

/** Part of the ETag of a page. Increase it when the markup changes. */
const VERSION = 1
const ENTRIES_MAX = 10_000
/** A valid HAMT has fewer shards than entries. */
const SHARDS_MAX = ENTRIES_MAX
const CHUNK_CHARACTERS = 32 * 1024

const STYLE =
  ':root{color-scheme:light dark}body{font:16px system-ui,sans-serif;margin:2em}h1{font-size:1.2em}' +
  'h1,td{overflow-wrap:anywhere;unicode-bidi:isolate}td,th{padding:.2em 1.5em .2em 0;text-align:left}' +
  'td+td{font-family:monospace}td+td+td{text-align:right;white-space:nowrap}'
const STYLE_HASH = createHash('sha256').update(STYLE).digest('base64')

const HEADERS = {
  'Content-Security-Policy': `default-src 'none'; style-src 'sha256-${STYLE_HASH}'; base-uri 'none'; form-action 'none'`,
  // Not immutable, because a new release may generate another page.
  'Cache-Control': 'public, max-age=604800, stale-while-revalidate=2678400',
}

const escaped = (text: string): string => text.replace(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`)
const link = (href: string, text: string): string => `<a href="${escaped(href)}">${escaped(text)}</a>`

function headOf(title: string, { rootPath, gatewayUrl }: Target, names: readonly string[]): string {
  const [, namespace, root = ''] = rootPath.split('/')
  const base = gatewayUrl === undefined ? '' : gatewayUrl + rootPath
  const crumbs = [root, ...names].map((name, depth) => link(base + encodePath(names.slice(0, depth)) || '/', name))
  return (
    '<!doctype html>\n<html lang="en">\n<meta charset="utf-8">\n<meta name="viewport" content="width=device-width">\n' +
    `<title>${escaped([rootPath, ...names].join('/'))}</title>\n<style>${STYLE}</style>\n` +
    `<h1>${title} /${namespace}/${crumbs.join('/')}</h1>\n`
  )
}

function rowOf({ gatewayUrl, isRootOnly }: Target, directory: string, entry: DirectoryLink): string {
  const [name, cid] = [entry.name.toString(), entry.cid.toString()]
  // The gateway conformance suite requires that other characters than ASCII are encoded twice here, as Kubo does.
  const filename = encodeURIComponent(name.replace(/\P{ASCII}+/gu, encodeURIComponent))
  const href = escaped(`${gatewayUrl}/ipfs/${cid}?filename=${filename}`)
  const hash =
    gatewayUrl === undefined || isRootOnly ? cid : `<a class="ipfs-hash" translate="no" href="${href}">${cid}</a>`
  return `<tr><td>${link(`${directory}/${encodeName(name)}`, name)}<td>${hash}<td>${entry.size}\n`
}

async function* listing(get: GetBlock, target: Target, entity: Entity): AsyncGenerator<Uint8Array> {
  const directory = target.base + encodePath(entity.names)
  let html = `${headOf('Index of', target, entity.names)}<table>\n<tr><th>Name<th>CID<th>Bytes, with metadata\n`
  if (entity.names.length > 0) html += `<tr><td>${link(`${directory}/..`, '..')}<td><td>\n`
  let [entries, shards] = [0, 0]
  const getShard: GetBlock = async (cid) => {
    if (++shards > SHARDS_MAX) throw new Error(`${entity.cid} has more shards than entries`)
    return get(cid)
  }
  for await (const entry of directoryEntries(getShard, nodeOf(entity))) {
    if (++entries > ENTRIES_MAX) break
    html += rowOf(target, directory, entry)
    if (html.length < CHUNK_CHARACTERS) continue
    yield Buffer.from(html)
    html = ''
  }
  const note = entries > ENTRIES_MAX ? `Only the first ${ENTRIES_MAX} entries are shown. ` : ''
  const name = entity.names.at(-1)
  const tar = `?format=tar${name === undefined ? '' : `&filename=${encodeURIComponent(name)}.tar`}`
  yield Buffer.from(
    `${html}</table>\n<p>${note}Download all: ${link(tar, 'tar')}, ${link('?format=car', 'CAR')}\n</html>\n`,
  )
}

const page = (kind: ResponseKind, tag: string, { cid }: Entity, read: () => AsyncIterable<Uint8Array>): Answer => ({
  kind,
  status: 200,
  headers: HEADERS,
  body: { name: cid.toString(), type: 'text/html; charset=utf-8', etag: `"${tag}-${VERSION}_CID-${cid}"`, read },
})

/** Lists a directory from its own blocks, without reading those of its entries. */
export const listingPage = (get: GetBlock, target: Target, entity: Entity): Answer =>
  page('listing', 'DirIndex', entity, () => listing(get, target, entity))

/** Describes a block that a browser cannot show. */
export const blockPage = (target: Target, entity: Entity, codec: string): Answer =>
  page('codec', 'DagIndex', entity, async function* () {
    const links = `${link(`?format=${codec}`, 'the block')}, or ${link('?format=car', 'a CAR')} with all that it links to`
    const text = `${entity.cid} is a ${codec} block of ${entity.bytes.length} bytes. Get ${links}.`
    yield Buffer.from(`${headOf('Block', target, entity.names)}<p>${text}\n</html>\n`)
  })
