import { Flags, GoCommand } from '@cluster/cli'
import { errorText } from '@cluster/interface'
import {
  createClient,
  createNodeTransport,
  type NodeClientOptions,
  type RestClient,
  RestError,
} from '@cluster/rest-api/client'
import { ClientError, EXIT, SilentExit } from '../client-error.ts'
import { debugTransport } from '../debug-transport.ts'
import { isLibp2p, resolveHosts } from '../hosts.ts'
import { Libp2pConnections, parseSecret, secretOf } from '../libp2p/connections.ts'
import { Output } from '../output.ts'

/** What a command needs to call the API and to print results. */
export interface Session {
  client: RestClient
  out: Output
}

export interface GlobalFlags {
  host: string
  secret: string | undefined
  https: boolean
  'no-check-certificate': boolean
  encoding: string
  timeout: number
  debug: boolean
  'basic-auth': string | undefined
  'force-http': boolean
}

const MAX_TIMEOUT_S = 86_400

export abstract class BaseCommand extends GoCommand {
  static override baseFlags = {
    host: Flags.string({
      char: 'l',
      default: '/ip4/127.0.0.1/tcp/9094',
      description: 'API endpoint multiaddresses (comma-separated)',
    }),
    secret: Flags.string({
      description:
        'cluster secret (64 hex digits), for connecting over libp2p. Prefer the environment variable: command-line ' +
        'arguments are visible to other users of the machine [$CLUSTER_SECRET]',
    }),
    https: Flags.boolean({ char: 's', description: 'use https to connect to the API' }),
    'no-check-certificate': Flags.boolean({
      description: 'do not verify server TLS certificate. only valid with --https flag',
    }),
    encoding: Flags.string({ aliases: ['enc'], default: 'text', description: 'output format encoding [text, json]' }),
    timeout: Flags.integer({
      char: 't',
      default: 0,
      description: 'number of seconds to wait before timing out a request',
    }),
    debug: Flags.boolean({ char: 'd', description: 'log requests and responses to stderr' }),
    'basic-auth': Flags.string({
      env: 'CLUSTER_CREDENTIALS',
      description:
        '<username>[:<password>] specify BasicAuth credentials for server that requires authorization. ' +
        'implies --https, which you can disable with --force-http',
    }),
    'force-http': Flags.boolean({ char: 'f', description: 'force HTTP. only valid when using BasicAuth' }),
  }

  #out: Output | undefined
  #libp2p: Libp2pConnections | undefined
  /** True if https is in use only because credentials were given, and not because of the --https flag. */
  #isHttpsForPassword = false

  /** Creates the session for the global flags. Throws ClientError. */
  protected async session(flags: GlobalFlags): Promise<Session> {
    const out = outputOf(flags.encoding)
    this.#out = out
    const hosts = flags.host.split(',')
    const overLibp2p = hosts.some(isLibp2p)
    // Read CLUSTER_SECRET only when connecting over libp2p. In a peer's container the variable is always set, even when
    // this command uses plain HTTP.
    const secret = parseSecret(flags.secret ?? (overLibp2p ? secretOf(process.env) : undefined))
    if (overLibp2p) this.#libp2p = new Libp2pConnections(secret)
    const options = clientOptions(flags, this.#libp2p)
    this.#isHttpsForPassword = options.tls && !flags.https
    const host = await resolveHosts(hosts, options.tls)
    try {
      return { client: createClient({ ...options, host }), out }
    } catch (err) {
      throw new ClientError('parsing host multiaddress', errorText(err))
    }
  }

  /**
   * Calls `run` for each item in turn. If there are several items and the API rejects one, prints the error with the
   * name of that item and continues with the next item.
   */
  protected async forEach(items: readonly string[], run: (item: string) => Promise<void>): Promise<void> {
    let hasFailed = false
    for (const item of items) {
      try {
        await run(item)
      } catch (err) {
        if (items.length === 1 || !(err instanceof RestError) || err.status === 0) throw err
        this.#out?.apiError({ status: err.status, message: `${item}: ${err.message}` })
        hasFailed = true
      }
    }
    if (hasFailed) throw new SilentExit(EXIT.api)
  }

  protected override async finally(err: Error | undefined): Promise<void> {
    await this.#libp2p?.close()
    await super.finally(err)
  }

  /** Prints API errors on stdout, where results are printed too. */
  protected override async catch(err: Error): Promise<void> {
    if (!(err instanceof RestError) || this.#out === undefined) throw err
    const hint =
      this.#isHttpsForPassword && err.status === 0 ? ' (to send credentials over http, add --force-http)' : ''
    this.#out.apiError({ status: err.status, message: `${err.message}${hint}` })
    throw new SilentExit(err.status === 0 ? EXIT.client : EXIT.api)
  }

  /** Milliseconds since the unix epoch. */
  protected now(): number {
    return Date.now()
  }
}

function outputOf(encoding: string): Output {
  const name = encoding.toLowerCase()
  if (name !== 'text' && name !== 'json') throw new ClientError('', 'unsupported encoding')
  return new Output(name)
}

function clientOptions(
  flags: GlobalFlags,
  libp2p: Libp2pConnections | undefined,
): NodeClientOptions & { tls: boolean } {
  const credentials = flags['basic-auth'] ?? ''
  const at = credentials.indexOf(':')
  const user = at < 0 ? credentials : credentials.slice(0, at)
  const password = at < 0 ? '' : credentials.slice(at + 1)
  const transport = { verifyTls: !flags['no-check-certificate'], openLibp2p: libp2p?.open }
  const log = (text: string) => process.stderr.write(`${new Date().toISOString()}\tDEBUG\tapiclient\t${text}\n`)
  return {
    tls: flags.https || (user !== '' && !flags['force-http']),
    ...transport,
    timeoutMs: Math.min(Math.max(flags.timeout, 0), MAX_TIMEOUT_S) * 1000,
    ...(flags.debug ? { transport: debugTransport(createNodeTransport(transport), log) } : {}),
    ...(user === '' ? {} : { auth: { user, password } }),
  }
}
