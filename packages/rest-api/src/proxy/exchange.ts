import type { IncomingMessage, ServerResponse } from 'node:http'
import { errorText, isClusterError, jsonString, type Requester } from '@cluster/interface'
import { errorStatus } from '../http/error-status.ts'
import type { Parameters } from './parameters.ts'

/** The body of an error, as Kubo writes it (docs/go/ipfs-proxy.md#errors). */
export const ipfsError = (message: string): string => `{"Message":${jsonString(message)},"Code":0,"Type":"error"}`

export interface Asked {
  /** The argument in the path. */
  readonly arg: string | undefined
  readonly parameters: Parameters
}

/** A request that the cluster answers in the place of the daemon. */
export class Exchange {
  readonly req: IncomingMessage
  readonly res: ServerResponse
  readonly parameters: Parameters
  /** The argument in the path, and then the values of `arg`. */
  readonly args: readonly string[]
  readonly #headers: readonly string[]

  /** `headers` are a flat list of names and values. */
  constructor(res: ServerResponse, { arg, parameters }: Asked, headers: readonly string[]) {
    this.req = res.req
    this.res = res
    this.parameters = parameters
    this.args = arg === undefined ? parameters.args : [arg, ...parameters.args]
    this.#headers = headers
  }

  /** Fires when the connection is closed before the answer is sent. */
  get left(): AbortSignal {
    const control = new AbortController()
    const leave = () => control.abort()
    if (this.res.destroyed) leave()
    else this.res.once('close', leave)
    return control.signal
  }

  /** The proxy has no users. */
  get asker(): Requester {
    return { user: undefined, address: this.req.socket.remoteAddress }
  }

  headers(): string[] {
    return [...this.#headers]
  }

  json(text: string, status = 200, more: readonly string[] = []): void {
    const { res } = this
    res.writeHead(status, [...this.#headers, ...more, 'Content-Length', String(Buffer.byteLength(text))])
    res.end(text)
  }

  /**
   * The status is 500, as in Kubo, except for wrong parameters, requests that the cluster does not support, and changes
   * by foreign web pages.
   */
  fail(err: unknown, status = this.parameters.hasRefused(err) ? 400 : ownStatus(err)): void {
    this.json(ipfsError(errorText(err)), status)
  }
}

const ownStatus = (err: unknown): number =>
  isClusterError(err, 'NO_IPFS_DAEMON') || isClusterError(err, 'FOREIGN_PAGE') ? errorStatus(err) : 500
