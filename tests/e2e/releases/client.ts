import { hash } from 'node:crypto'
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'
import { type GetObjectCommandOutput, type S3, S3ServiceException } from '@aws-sdk/client-s3'
import { ADMIN } from '../src/accounts.ts'
import { type CommandResult, runCommand } from '../src/command.ts'
import type { Peer } from '../src/peer.ts'
import { sdkFor } from '../src/s3-clients.ts'
import type { Login, Question, Recording } from './recording.ts'

const PAGE_HEADERS = ['content-type', 'content-disposition', 'location', 'x-frame-options']

export interface ClientOptions {
  readonly peer: Peer
  readonly ports: { readonly gateway: number; readonly s3: number }
  readonly credentials: Pick<Recording, 'tokens' | 's3Keys'>
  /** The home and working directory of ctl. */
  readonly home: string
}

/** Talks to one peer through ctl, the REST API, S3 and the gateway, in the same way when recording and when testing. */
export class Client {
  readonly #options: ClientOptions
  #aheadMs = 0

  constructor(options: ClientOptions) {
    this.#options = options
  }

  /** Sets the clock of ctl and of the S3 signatures, and that of the peer from its next start. */
  setClock(nowMs: number): void {
    this.#aheadMs = nowMs - Date.now()
    Object.assign(this.#options.peer.setup.env, this.#clockEnv)
  }

  get #clockEnv(): Record<string, string> {
    const clock = encodeURIComponent(`const { now } = Date; Date.now = () => now() + ${this.#aheadMs}`)
    return { NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import=data:text/javascript,${clock}` }
  }

  tryCtl(as: Login, line: string): Promise<CommandResult> {
    const { peer, credentials, home } = this.#options
    const login =
      as === 'admin' ? ['--basic-auth', `${ADMIN.user}:${ADMIN.password}`] : ['--token', credentials.tokens[as] ?? '']
    const args = ['--host', peer.restUrl, '--force-http', ...login, ...line.split(' ')]
    const env = { ...this.#clockEnv, HOME: home, XDG_CACHE_HOME: `${home}/.cache`, TZ: 'UTC' }
    return runCommand(peer.programs.ctl, args, { cwd: home, env })
  }

  async ctl(as: Login, line: string, expectedCode = 0): Promise<string> {
    const { code, stdout, stderr } = await this.tryCtl(as, line)
    if (code !== expectedCode) throw new Error(`\`${line}\` of ${as} exited with ${code}: ${stdout}${stderr}`)
    return stdout.trim()
  }

  /** Use each client for one request: the SDK adopts the time of a response's `Date` header, which is the real one. */
  s3(as: Login): S3 {
    const { ports, credentials } = this.#options
    const key = credentials.s3Keys?.[as]
    if (key === undefined) throw new Error(`${as} has no S3 key`)
    return sdkFor({ url: `http://127.0.0.1:${ports.s3}`, key }, { systemClockOffset: this.#aheadMs })
  }

  fetch(as: string, route: string, headers: Record<string, string> = {}): Promise<Response> {
    const { peer, credentials } = this.#options
    const authorization =
      as === 'admin' ? `Basic ${btoa(`${ADMIN.user}:${ADMIN.password}`)}` : `Bearer ${credentials.tokens[as]}`
    return fetch(`${peer.restUrl}${route}`, { headers: { authorization, ...headers } })
  }

  /** Bypasses the REST client, whose defaults would hide a missing field. */
  async list(as: string, route: string, account?: string): Promise<{ status: number; items: unknown[] }> {
    const response = await this.fetch(as, route, account === undefined ? {} : { 'x-cluster-account': account })
    const lines = response.ok ? (await response.text()).split('\n').filter((line) => line !== '') : []
    return { status: response.status, items: lines.map((line) => JSON.parse(line)) }
  }

  async visit(url: string): Promise<{ status: number; headers: object; body: string }> {
    const { host, pathname, search } = new URL(url)
    const port = this.#options.ports.gateway
    const request = get({ host: '127.0.0.1', port, path: pathname + search, headers: { host }, agent: false })
    const response: IncomingMessage = (await once(request, 'response'))[0]
    const headers = Object.fromEntries(PAGE_HEADERS.map((name) => [name, response.headers[name] ?? null]))
    return { status: response.statusCode ?? 0, headers, body: await text(response) }
  }

  /** Returns the answer as a JSON value. */
  async ask(question: Question): Promise<object> {
    if ('route' in question) return this.list(question.as, question.route, question.account)
    if ('s3' in question) return this.#askS3(question.as, question.s3, question.input)
    if ('ctl' in question) {
      const output = await this.ctl(question.as, `--enc=json ${question.ctl}`)
      return output === '' ? [] : output.split(/^(?=[[{])/m).map((value) => JSON.parse(value))
    }
    const page = await this.visit(question.url)
    // The wording of errors and the markup of listings are no stored data.
    return page.status === 200 && !page.body.startsWith('<!') ? page : { status: page.status }
  }

  async #askS3(as: Login, action: string, input: object): Promise<object> {
    const s3 = this.s3(as)
    try {
      const { $metadata, Body, ...fields }: GetObjectCommandOutput = await Reflect.get(s3, action).call(s3, input)
      const sha256 = Body && hash('sha256', await Body.transformToByteArray())
      return JSON.parse(JSON.stringify({ ...fields, sha256 }))
    } catch (err) {
      if (err instanceof S3ServiceException) return { error: err.name }
      throw err
    } finally {
      s3.destroy()
    }
  }
}
