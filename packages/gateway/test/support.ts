import { createHash } from 'node:crypto'
import { type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { type BlockReader, ClusterError, type GatewaySource } from '@cluster/interface'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS, type UnixFSOptions } from 'ipfs-unixfs'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { onTestFinished } from 'vitest'
import type * as z from 'zod'
import { createGateway, type GatewayDeps } from '../src/index.ts'
import { gatewaySection } from '../src/section.ts'
import type { Source } from '../src/source.ts'

/** A source in memory, with methods that build DAGs in it. */
export class MemorySource implements GatewaySource {
  readonly blocks = new Map<string, Uint8Array>()
  /** By host, or by subdomain with a final dot. */
  readonly sites = new Map<string, CID>()
  /** Each blocks exactly one path. */
  readonly rules = new Set<string>()
  readonly reads: string[] = []
  /** The blocks that only other peers have. */
  readonly remote = new Set<string>()

  open: GatewaySource['open'] = async (root, { isLocal = false } = {}) => {
    if (!this.blocks.has(root)) throw new ClusterError('CONTENT_NOT_FOUND', { cid: root })
    const read: BlockReader = async (cid) => {
      this.reads.push(cid)
      const bytes = isLocal && this.remote.has(cid) ? undefined : this.blocks.get(cid)
      if (bytes === undefined) throw new ClusterError('CONTENT_UNAVAILABLE', { cid, why: 'peer 10.0.0.7 is down' })
      return bytes
    }
    return read
  }
  resolveSite: GatewaySource['resolveSite'] = async ({ host, subdomain }) =>
    this.sites.get(host ?? `${subdomain}.`)?.toString()
  denylist: GatewaySource['denylist'] = async () => {
    const { rules } = this
    return {
      get isEmpty() {
        return rules.size === 0
      },
      blocks: (path) => rules.has(path),
      blocksBelow: (path) => [...rules].some((rule) => rule.startsWith(`${path}/`)),
    }
  }

  put(code: number, bytes: Uint8Array): CID {
    const cid = CID.createV1(code, Digest.create(0x12, createHash('sha256').update(bytes).digest()))
    this.blocks.set(cid.toString(), bytes)
    return cid
  }

  leaf(content: string | Uint8Array): CID {
    return this.put(0x55, Buffer.from(content))
  }

  node(options: UnixFSOptions, Links: dagPb.PBLink[]): CID {
    return this.put(dagPb.code, dagPb.encode(dagPb.prepare({ Data: new UnixFS(options).marshal(), Links })))
  }

  file(parts: readonly CID[]): CID {
    const blockSizes = parts.map((part) => BigInt(this.blocks.get(part.toString())?.length ?? 0))
    return this.node(
      { type: 'file', blockSizes },
      parts.map((Hash) => ({ Hash })),
    )
  }

  directory(entries: Record<string, CID | string>, options: UnixFSOptions = { type: 'directory' }): CID {
    const links = Object.entries(entries).map(([Name, entry]) => ({
      Name,
      Hash: typeof entry === 'string' ? this.leaf(entry) : entry,
    }))
    return this.node(options, links)
  }
}

export async function startGateway(
  config: z.input<typeof gatewaySection> = {},
  deps: Partial<GatewayDeps<Source>> = {},
) {
  const source = new MemorySource()
  const listen = { http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0', domains: ['example.net', 'localhost'] }
  const gateway = createGateway({ source, ...deps }, gatewaySection.parse({ ...listen, serve: 'all', ...config }))
  await gateway.start()
  onTestFinished(() => gateway.stop())
  const port = gateway.addresses[0]?.split('/').at(-1)
  /** Sends the path as it is, which `fetch` would normalize. */
  const begin = (path: string, headers: OutgoingHttpHeaders = {}, method = 'GET') =>
    new Promise<IncomingMessage>((resolve, reject) => {
      request({ host: '127.0.0.1', port, path, headers, method, agent: false }, resolve).on('error', reject).end()
    })
  const get = async (...args: Parameters<typeof begin>) => {
    const res = await begin(...args)
    return { status: res.statusCode, headers: res.headers, text: (await buffer(res)).toString() }
  }
  return { source, port: Number(port), begin, get }
}
