// biome-ignore lint/style/noRestrictedImports: speaks HTTP over a libp2p stream
import { type ClientRequest, request } from 'node:http'
import type { Duplex } from 'node:stream'
import type { HttpRequest } from '@cluster/runtime/http'

/** Starts a request on a `/libp2p-http` stream. No proxy or certificate authority applies to it. */
export const requestOn = (stream: Duplex, options: HttpRequest): ClientRequest =>
  request({ ...options, createConnection: () => stream })
