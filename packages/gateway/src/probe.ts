import type { IncomingHttpHeaders } from 'node:http'
import type { Answer } from './answer.ts'

/** Whether this is a load balancer's request for the empty block. An IPFS client names a format, and is routed as usual. */
export const isProbe = (url: string, { accept = '' }: IncomingHttpHeaders): boolean =>
  /^\/ipfs\/bafkqaaa\/?($|\?(?!.*format=))/.test(url) && !/vnd\.ipld\.|x-tar/i.test(accept)

export const READY: Answer = { kind: 'file', status: 200, headers: { 'Cache-Control': 'no-store' }, body: '' }
