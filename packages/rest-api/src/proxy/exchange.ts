import type { IncomingMessage, ServerResponse } from 'node:http'
import { type ErrorCode, errorText, isClusterError, jsonString, type Requester } from '@cluster/interface'
import { errorStatus } from '../http/error-status.ts'
import { userOf } from '../http/request-info.ts'
import type { Parameters } from './parameters.ts'

/** An error body in Kubo's format (docs/internals/go/ipfs-proxy.md#errors). */
export const ipfsError = (message: string): string => `{"Message":${jsonString(message)},"Code":0,"Type":"error"}`

export const ipfsErrorLine = (err: unknown): string => `${ipfsError(errorText(err))}\n`

export interface CommandRequest {
  /** The argument that is part of the URL path, as in `/pin/add/{arg}`, if there is one. */
  readonly arg: string | undefined
  readonly parameters: Parameters
}

/** A request that the cluster intercepts instead of forwarding it to the daemon. */
export class Exchange {
  readonly req: IncomingMessage
  readonly res: ServerResponse
  readonly parameters: Parameters
  /** The command's arguments: the one in the URL path, if any, followed by the values of the `arg` query parameter. */
  readonly args: readonly string[]
  readonly #headers: readonly string[]

  /** `headers` are a flat list of names and values. */
  constructor(res: ServerResponse, { arg, parameters }: CommandRequest, headers: readonly string[]) {
    this.req = res.req
    this.res = res
    this.parameters = parameters
    this.args = arg === undefined ? parameters.args : [arg, ...parameters.args]
    this.#headers = headers
  }

  /** A signal that is aborted when the client disconnects. */
  get disconnected(): AbortSignal {
    const control = new AbortController()
    const abort = () => control.abort()
    if (this.res.destroyed) abort()
    else this.res.once('close', abort)
    return control.signal
  }

  get requester(): Requester {
    return { user: userOf(this.req), address: this.req.socket.remoteAddress }
  }

  headers(contentType = 'application/json'): string[] {
    return [...this.#headers, 'Content-Type', contentType]
  }

  json(text: string, status = 200, more: readonly string[] = []): void {
    const { res } = this
    res.writeHead(status, [...this.headers(), ...more, 'Content-Length', String(Buffer.byteLength(text))])
    res.end(text)
  }

  /**
   * Sends an error. The status is 500, as in Kubo, except for invalid parameters, unsupported or forbidden
   * requests, and a full peer.
   */
  fail(err: unknown, status = this.parameters.hasRejected(err) ? 400 : ownStatus(err)): void {
    this.json(ipfsError(errorText(err)), status)
  }
}

const WITH_OWN_STATUS: readonly ErrorCode[] = ['NO_IPFS_DAEMON', 'FOREIGN_PAGE', 'SCOPE_MISSING', 'PEER_FULL']

const ownStatus = (err: unknown): number =>
  isClusterError(err) && WITH_OWN_STATUS.includes(err.code) ? errorStatus(err) : 500
