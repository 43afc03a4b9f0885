import type { ServerResponse } from 'node:http'
import {
  type AccountsApi,
  type BucketApi,
  type Clock,
  type ClusterApi,
  ClusterError,
  isClusterError,
  type Requester,
  type Scope,
  type Timer,
} from '@cluster/interface'
import { sharedCatchUp } from '@cluster/rest-api/serving'
import { S3Error } from './errors.ts'
import type { S3Request } from './request.ts'
import { type Signature, type SignatureChain, signatureOf, verifySignature } from './signature.ts'

/** Who makes a request. */
export interface Caller {
  readonly account: string
  readonly scopes: readonly Scope[]
  readonly buckets: BucketApi
  readonly signature: Signature
  readonly chain: SignatureChain
  /** The options of a read, which ends with its connection or its key. */
  readonly read: { readonly signal: AbortSignal }
  /** The options of a write, which ends only with its key, since it may be committed already. */
  readonly write: { readonly signal: AbortSignal; readonly by: Requester }
}

interface OpenRequest {
  readonly accessKeyId: string
  end(reason: unknown): void
}

/** How often the keys in use are checked, to notice an expiry, or that this peer has lost its leader. */
const CHECK_INTERVAL_MS = 1_000
/** Shared, because the default reason of an abort captures a stack trace. */
const DISCONNECTED = new DOMException('the client has disconnected', 'AbortError')

/** The key may have been created, or its account resumed, through another peer a moment ago. */
const mayBeOutdated = (err: unknown): boolean =>
  isClusterError(err, 'ACCOUNT_SUSPENDED') || (isClusterError(err, 'TOKEN_INVALID') && err.data.why === 'unknown')

/** Decides who makes a request, and ends the requests of a key that becomes invalid. */
export class Access {
  readonly #cluster: Partial<ClusterApi>
  readonly #clock: Clock
  readonly #catchUp: () => Promise<void>
  readonly #open = new Set<OpenRequest>()
  readonly #closed = new AbortController()
  #timer: Timer | undefined
  #stopWatching: (() => void) | undefined

  constructor(cluster: Partial<ClusterApi>, clock: Clock) {
    this.#cluster = cluster
    this.#clock = clock
    this.#catchUp = sharedCatchUp(clock, async () => this.#accounts.catchUp({ signal: this.#closed.signal }))
  }

  get #accounts(): AccountsApi {
    const { accounts } = this.#cluster
    if (accounts === undefined) throw new ClusterError('NOT_IMPLEMENTED', { operation: 'accounts' })
    return accounts
  }

  /** Authenticates a request, and waits until its account's rate allows it. Dispose of the result at its end. */
  async admit(request: S3Request, res: ServerResponse): Promise<Caller & Disposable> {
    const signature = signatureOf(request, this.#clock.now(), this.#cluster.accessClock?.now())
    const { accessKeyId } = signature
    if (request.headers.get('x-amz-security-token'))
      throw new S3Error('InvalidToken', 'the keys of this cluster have no session token: unset AWS_SESSION_TOKEN')
    const { token, secret } = await this.#keyOf(accessKeyId)
    const chain = await verifySignature(request, signature, secret)

    const [reading, writing] = [new AbortController(), new AbortController()]
    if (res.destroyed) reading.abort(DISCONNECTED)
    res.once('close', () => res.writableFinished || reading.abort(DISCONNECTED))
    await this.#accounts.admit(token.account, { signal: reading.signal })
    // The key may have ended in the meantime.
    this.#accounts.authenticateKey(accessKeyId)
    this.#accounts.recordUse(token.id)
    const view = this.#cluster.viewOf?.(token.account, token.scopes)
    if (view === undefined) throw new ClusterError('NOT_IMPLEMENTED', { operation: 'viewOf' })

    const open: OpenRequest = {
      accessKeyId,
      end: (reason) => {
        reading.abort(reason)
        writing.abort(reason)
        if (res.headersSent && !res.writableEnded) res.destroy()
      },
    }
    this.#watch(open)
    const by = { user: `${token.account}:${token.id}`, address: res.req.socket.remoteAddress }
    return {
      account: token.account,
      scopes: token.scopes,
      buckets: view.buckets,
      signature,
      chain,
      read: { signal: reading.signal },
      write: { signal: writing.signal, by },
      [Symbol.dispose]: () => void this.#open.delete(open),
    }
  }

  close(): void {
    this.#closed.abort()
    this.#timer?.cancel()
    this.#stopWatching?.()
  }

  async #keyOf(accessKeyId: string) {
    try {
      return this.#accounts.authenticateKey(accessKeyId)
    } catch (err) {
      if (!mayBeOutdated(err)) throw err
      await this.#catchUp()
    }
    try {
      return this.#accounts.authenticateKey(accessKeyId)
    } catch (err) {
      // The signature has not been checked, and every presigned URL shows the ID of its key.
      if (!isClusterError(err, 'ACCOUNT_SUSPENDED')) throw err
      throw new S3Error('AccountProblem', 'the account of this key is suspended. Fix: ask an administrator')
    }
  }

  #watch(request: OpenRequest): void {
    this.#open.add(request)
    // Not in the constructor: a program may start its servers before the cluster exists.
    this.#stopWatching ??= this.#accounts.onChange(() => this.#check())
    this.#schedule()
  }

  #schedule(): void {
    this.#timer ??= this.#clock.schedule(CHECK_INTERVAL_MS, () => {
      this.#timer = undefined
      this.#check()
      if (this.#open.size > 0) this.#schedule()
    })
  }

  #check(): void {
    for (const [accessKeyId, requests] of Map.groupBy(this.#open, (request) => request.accessKeyId)) {
      try {
        this.#accounts.authenticateKey(accessKeyId)
      } catch (err) {
        for (const request of requests) request.end(err)
      }
    }
  }
}
