// The responses for what a path leads to, in each format.
import { carOf, type DagBlock, fileContent, readNode, tarOf, type UnixFsNode } from '@cluster/exporter'
import type { Clock, ContentDag } from '@cluster/interface'
import { carDownload, carOptionsOf, encodeParameter, rawDownload, tarDownload } from '@cluster/rest-api/serving'
import type { CID } from 'multiformats/cid'
import { type Answer, type Content, type ResponseKind, refusal } from './answer.ts'
import type { DagReader, Entity } from './dag-reader.ts'
import { SNIFF_BYTES, sniffType, typeOfName } from './media-type.ts'
import { blockPage } from './pages.ts'
import { type Format, type GatewayRequest, MEDIA_TYPES } from './request.ts'
import type { Target } from './routing.ts'

export interface Context {
  readonly request: GatewayRequest
  readonly target: Target
  readonly dag: DagReader
  readonly clock: Clock
}

/** For each codec that is served as it is: its own format, and the general format that it is a case of. */
const CODECS: ReadonlyMap<number, readonly [own: Format, general: 'json' | 'cbor']> = new Map([
  [0x0200, ['json', 'json']],
  [0x51, ['cbor', 'cbor']],
  [0x0129, ['dag-json', 'json']],
  [0x71, ['dag-cbor', 'cbor']],
])

/** The key is the CID object of a cached path, so an entry lasts as long as that does. */
const sniffedTypes = new WeakMap<CID, string>()

function answerOf(
  { query }: GatewayRequest,
  kind: ResponseKind,
  body: Content,
  usual?: 'inline' | 'attachment',
): Answer {
  const filename = query.get('filename')
  const disposition = query.get('download') === 'true' ? 'attachment' : (usual ?? (filename ? 'inline' : undefined))
  if (disposition === undefined) return { kind, status: 200, headers: {}, body }
  const name = filename || body.name
  const ascii = name.replace(/[^ -~]|["\\]/gu, '_')
  const header = `${disposition}; filename="${ascii}"; filename*=UTF-8''${encodeParameter(name)}`
  return { kind, status: 200, headers: { 'Content-Disposition': header }, body }
}

export const notAcceptable = ({ cid }: Entity, { formats }: GatewayRequest): Answer =>
  refusal(406, `${cid} is not ${formats.join(' or ')}, and this gateway does not convert codecs: use ?format=raw`)

async function typeOf({ request, dag }: Context, { cid, names }: Entity, file: UnixFsNode): Promise<string> {
  if (file.type === 'symlink') return 'inode/symlink'
  // `?filename` names only a file without a name. Otherwise a link could run any file of a site as a page of that site.
  const known = typeOfName(names.at(-1) ?? request.query.get('filename') ?? '') ?? sniffedTypes.get(cid)
  if (known !== undefined) return known
  let head: Uint8Array = new Uint8Array()
  // Only the first block, so that a range does not depend on more blocks outside it.
  for await (head of fileContent(dag.get, file, { start: 0, end: SNIFF_BYTES })) break
  const type = await sniffType(head, file.size)
  sniffedTypes.set(cid, type)
  return type
}

/** `tag` is the CID in the ETag. */
export async function fileAnswer(
  context: Context,
  entity: Entity,
  file: UnixFsNode,
  tag = entity.cid,
): Promise<Answer> {
  return answerOf(context.request, 'file', {
    name: entity.names.at(-1) ?? entity.cid.toString(),
    type: await typeOf(context, entity, file),
    etag: `"${tag}"`,
    cid: entity.cid,
    size: file.size,
    bytes: file.links.length === 0 && file.data.length === file.size ? file.data : undefined,
    read: (range) => fileContent(context.dag.getForBody, file, range),
  })
}

const blockOf = ({ cid, bytes }: Entity): Content => ({ ...rawDownload({ cid: cid.toString(), block: bytes }), bytes })

/** Answers for a block that is not UnixFS. */
export function codecAnswer({ request, target }: Context, entity: Entity): Answer {
  const { cid } = entity
  const [own, general] = CODECS.get(cid.code) ?? []
  if (own === undefined) return refusal(501, `${cid} is not UnixFS, JSON or CBOR: use ?format=raw or ?format=car`)
  const wanted = request.formats.find((one) => one === own || one === general || one === 'html')
  if (wanted === undefined && !request.acceptsAny) return notAcceptable(entity, request)
  if (wanted === 'html' && own !== 'json' && request.query.get('download') !== 'true')
    return blockPage(target, entity, own)
  const format = wanted === undefined || wanted === 'html' ? own : wanted
  const body = { ...blockOf(entity), name: `${cid}.${general}`, type: MEDIA_TYPES[format], etag: `"${cid}.${format}"` }
  return answerOf(request, 'codec', body, general === 'json' ? 'inline' : 'attachment')
}

async function carContent({ request, target, dag }: Context, entity: Entity): Promise<Content> {
  const options = carOptionsOf(request.query, request.carParameters)
  const get = options.scope === 'all' ? dag.getterBelow(entity) : dag.getForBody
  const path: DagBlock[] = []
  for (const cid of entity.trail) path.push({ cid, bytes: await dag.get(cid) })
  const car = carDownload({ cid: entity.cid.toString(), car: () => carOf(get, entity, path, options) }, options)
  // The blocks along the path differ between the versions of a site.
  return path.length === 0 ? car : { ...car, etag: `${car.etag.slice(0, -1)}.${target.root}"` }
}

export async function dagAnswer(context: Context, entity: Entity, format: 'raw' | 'car' | 'tar'): Promise<Answer> {
  const { request, dag, clock } = context
  if (format === 'raw') return answerOf(request, format, blockOf(entity), 'attachment')
  if (format === 'car') return answerOf(request, format, await carContent(context, entity), 'attachment')
  const get = dag.getterBelow(entity)
  const root = await readNode(get, entity)
  if (root.type === 'other') return notAcceptable(entity, request)
  const tar: ContentDag['tar'] = ({ name } = {}) =>
    tarOf(get, root, new Date(clock.now()), { name, allowsParentNames: true })
  const archive = tarDownload({ cid: entity.cid.toString(), tar }, request.query.get('filename'))
  return answerOf(request, format, archive, 'attachment')
}
