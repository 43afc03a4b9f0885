import { Flags, GoCommand } from '@cluster/cli'
import { ERRORS, type ErrorCode, errorText, peerIdsIn, peerLabels, TOKEN_PREFIX } from '@cluster/interface'
import {
  createClient,
  createNodeTransport,
  type NodeClientOptions,
  type RestClient,
  RestError,
  type WhoAmI,
} from '@cluster/rest-api/client'
import { publicUrl } from '@cluster/runtime/text'
import type { Interfaces } from '@oclif/core'
import { ClientError, DownloadError, EXIT, SilentExit } from '../client-error.ts'
import { Contexts, DEFAULT_CONTEXT } from '../contexts.ts'
import { CREDENTIAL_VARIABLES, type CredentialFlags, credentialsOf } from '../credentials.ts'
import { debugTransport } from '../debug-transport.ts'
import { escapeError, escapeForTerminal } from '../format/escape.ts'
import { isLibp2p, resolveHosts } from '../hosts.ts'
import { Libp2pConnections, parseSecret, secretOf } from '../libp2p/connections.ts'
import { Output } from '../output.ts'
import { withinRate } from '../rate-limit.ts'
import { warningIfUntrusted } from '../untrusted-peer.ts'

/** What a command needs to call the API and to print results. */
export interface Session {
  client: RestClient
  out: Output
  /** Who the credentials act as. Undefined, without a request, unless an access token or --account is in use. */
  caller(): Promise<WhoAmI | undefined>
}

export interface GlobalFlags {
  host: string
  context?: string | undefined
  secret: string | undefined
  https: boolean
  'no-check-certificate': boolean
  encoding: string
  timeout: number
  debug: boolean
  'basic-auth': string | undefined
  token?: string | undefined
  account?: string | undefined
  'force-http': boolean
}

type Parsed = Record<string, unknown>

export const DEFAULT_HOST = '/ip4/127.0.0.1/tcp/9094'
const MAX_TIMEOUT_S = 86_400
const NAMES_TIMEOUT_MS = 1_000
const NO_CREDENTIALS = { 'basic-auth': undefined, token: undefined }
/** The API sends only the message of an error. For these errors, the fix is not obvious from it. */
const EXPLAINED: ReadonlySet<ErrorCode> = new Set([
  'ACCOUNT_NOT_EMPTY',
  'ACCOUNT_SUSPENDED',
  'ACCOUNTS_UNSUPPORTED',
  'LAST_REPLICA',
  'NO_MEMBERSHIP',
  'ONLY_COPY',
  'PEER_NEEDED',
  'PIN_REQUESTED',
  'QUOTA_EXCEEDED',
  'RELEASE_UNKNOWN',
  'TAKEDOWN_NOT_FOUND',
])
const UNTRUSTED = /self.signed certificate|unable to (verify the first|get local issuer) certificate/
const CA_HINT = 'For a private CA, set NODE_EXTRA_CA_CERTS to the absolute path of its certificate.'

const JSON_FLAG = Flags.boolean({ description: 'print JSON, like --enc json' })

export abstract class BaseCommand extends GoCommand {
  static override baseFlags = {
    host: Flags.string({
      char: 'l',
      default: DEFAULT_HOST,
      env: 'IPFS_CLUSTER_HOST',
      description: 'API endpoint multiaddresses (comma-separated)',
    }),
    context: Flags.string({ env: 'IPFS_CLUSTER_CONTEXT', description: 'name of the context to use instead of --host' }),
    secret: Flags.string({
      description:
        'cluster secret (64 hex digits), for connecting over libp2p. Prefer the environment variable: command-line ' +
        'arguments are visible to other users of the machine [$CLUSTER_SECRET]',
    }),
    https: Flags.boolean({ char: 's', description: 'use https to connect to the API' }),
    'no-check-certificate': Flags.boolean({
      description: 'do not verify server TLS certificate. only valid with --https flag',
    }),
    encoding: Flags.string({
      aliases: ['enc'],
      default: 'text',
      helpValue: ['text', 'json'],
      description: 'output format encoding [text, json]',
    }),
    json: JSON_FLAG,
    timeout: Flags.integer({
      char: 't',
      default: 0,
      description: 'number of seconds to wait before timing out a request',
    }),
    debug: Flags.boolean({ char: 'd', description: 'log requests and responses to stderr' }),
    'basic-auth': Flags.string({
      env: CREDENTIAL_VARIABLES['basic-auth'],
      description:
        '<username>[:<password>] specify BasicAuth credentials for server that requires authorization. ' +
        'implies --https, which you can disable with --force-http',
    }),
    token: Flags.string({
      env: CREDENTIAL_VARIABLES.token,
      description:
        'access token, instead of --basic-auth. Implies --https, which you can disable with --force-http. Prefer the ' +
        'environment variable: command-line arguments are visible to other users of the machine',
    }),
    account: Flags.string({ helpValue: 'NAME', description: 'for administrators: act as this account' }),
    'force-http': Flags.boolean({ char: 'f', description: 'force HTTP. only valid with --basic-auth or --token' }),
  }

  /** Set by a command whose output scripts capture as a value. Its API errors go to stderr. */
  protected readonly printsValue: boolean = false
  #out: Output | undefined
  #client: RestClient | undefined
  #host = ''
  #libp2p: Libp2pConnections | undefined
  /** True if https is in use only because credentials were given, and not because of the --https flag. */
  #isHttpsForPassword = false

  /** Also turns --json into `encoding`, which is all that commands and plugins read. Throws ClientError. */
  protected override async parse<F extends Parsed, B extends Parsed, A extends Parsed>(
    options?: Interfaces.Input<F, B, A>,
    words?: readonly string[],
  ): Promise<Interfaces.ParserOutput<F, B, A>> {
    const result = await super.parse(options, words)
    const { flags, baseFlags, enableJsonFlag } = options ?? this.ctor
    const declared: Parsed = { ...baseFlags, ...flags }
    // A plugin's command may have a --json of its own.
    const isGlobal = declared.json === JSON_FLAG && !enableJsonFlag
    if (isGlobal && result.flags.json)
      Object.assign(result.flags, { encoding: encodingOf(result.flags, this.isGiven('encoding')) })
    return result
  }

  /** Creates the session for the global flags. Throws ClientError. */
  protected async session(parsed: GlobalFlags): Promise<Session> {
    const flags = this.effectiveFlags(parsed)
    const out = outputOf(flags.encoding)
    this.#out = out
    this.#host = withoutCredentials(flags.host)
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
      const client = createClient({ ...options, host })
      this.#client = client
      const mayBeAccount = flags.account !== undefined || flags.token?.trim().startsWith(TOKEN_PREFIX)
      return { client, out, caller: async () => (mayBeAccount ? client.whoAmI() : undefined) }
    } catch (err) {
      throw new ClientError('parsing host multiaddress', errorText(err))
    }
  }

  /** The context in use, or undefined if a host is selected instead (docs/reference/ctl.md#precedence). */
  protected contextName({ host, context }: GlobalFlags, contexts: Contexts): string | undefined {
    if (this.#isGlobalGiven('context')) {
      if (this.isGiven('host')) throw new ClientError('', '--host and --context cannot be combined')
      return context
    }
    if (this.isGiven('host')) return undefined
    if (process.env.IPFS_CLUSTER_HOST && process.env.IPFS_CLUSTER_CONTEXT)
      throw new ClientError(
        '',
        'both IPFS_CLUSTER_HOST and IPFS_CLUSTER_CONTEXT are set. Fix: unset one, or use --context',
      )
    if (process.env.IPFS_CLUSTER_HOST || host !== DEFAULT_HOST) return undefined
    return (this.ctor.flags?.context === undefined && context) || contexts.current
  }

  /** False if a plugin's command has a flag of the same name. */
  #isGlobalGiven(flag: string): boolean {
    return this.ctor.flags?.[flag] === undefined && this.isGiven(flag)
  }

  /** The global flags, completed from the context in use. */
  protected effectiveFlags(parsed: GlobalFlags): GlobalFlags {
    // A plugin's command may have flags of these names, which mean something else.
    const shadowed = ['token', 'account'].filter((flag) => this.ctor.flags?.[flag] !== undefined)
    const flags = { ...parsed, ...Object.fromEntries(shadowed.map((flag) => [flag, undefined])) }
    const contexts = new Contexts()
    const name = this.contextName(flags, contexts)
    if (name === undefined) return { ...flags, ...this.givenCredentials(flags) }
    // The credentials in the environment were set for some other cluster than the one that a named context selects.
    const unset = name === DEFAULT_CONTEXT ? {} : NO_CREDENTIALS
    const stored = Object.entries({ host: DEFAULT_HOST, ...unset, ...contexts.get(name) })
    const fromContext = Object.fromEntries(stored.filter(([flag]) => !this.#isGlobalGiven(flag)))
    return { ...flags, ...fromContext, ...this.givenCredentials(flags) }
  }

  /** The credentials on the command line, if any. They replace a password or token from elsewhere. */
  protected givenCredentials(flags: CredentialFlags): CredentialFlags | undefined {
    const given = Object.entries(flags).filter(([flag]) => flag in CREDENTIAL_VARIABLES && this.#isGlobalGiven(flag))
    return given.length === 0 ? undefined : { ...NO_CREDENTIALS, ...Object.fromEntries(given) }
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
        await this.#namePeersIn(err)
        hasFailed = true
      }
    }
    if (hasFailed) throw new SilentExit(EXIT.api)
  }

  protected override async finally(err: Error | undefined): Promise<void> {
    await this.#libp2p?.close()
    await super.finally(err)
  }

  /** Prints API errors on stdout, where results are printed too. That of a download goes to stderr. */
  protected override async catch(thrown: Error): Promise<void> {
    const err = thrown instanceof DownloadError ? thrown.cause : thrown
    if (!(err instanceof RestError) || this.#out === undefined) throw thrown
    const isUntrusted = err.status === 0 && UNTRUSTED.test(err.message)
    const hint =
      this.#isHttpsForPassword && err.status === 0 && !isUntrusted
        ? ' (to send credentials over http, add --force-http)'
        : ''
    const message = `${err.message}${hint}`
    if (thrown instanceof DownloadError) process.stderr.write(`error ${thrown.doing}: ${message}\n`)
    else if (this.printsValue && !this.#out.isJson) process.stderr.write(`error: ${escapeError(message)}\n`)
    else this.#out.apiError({ status: err.status, message })
    await this.#namePeersIn(err)
    if (err.status === 0 && /connection refused|ECONNREFUSED/.test(err.message))
      process.stderr.write(
        `No peer is listening at ${this.#host}. Start one with "ipfs-cluster-service daemon", or select another with --host or --context.\n`,
      )
    if (err.status === 400 && err.message.includes('HTTP request to an HTTPS server'))
      process.stderr.write(
        `The peer at ${this.#host} uses TLS. Add --https, or use an https:// address, and omit --force-http. ${CA_HINT}\n`,
      )
    if (err.code !== undefined && EXPLAINED.has(err.code)) process.stderr.write(`Fix: ${ERRORS[err.code].fix}\n`)
    if (isUntrusted) process.stderr.write(`The peer's certificate is not trusted. ${CA_HINT}\n`)
    throw new SilentExit(err.status === 0 ? EXIT.client : EXIT.api)
  }

  /** On a terminal, prints the names of the peers that an API error mentions by ID. */
  async #namePeersIn({ status, message }: RestError): Promise<void> {
    const ids = peerIdsIn(message)
    if (!process.stderr.isTTY || status === 0 || ids.size === 0) return
    // Go peers have no such route, and accounts may not use it.
    const known = await this.#client?.peerNames({ signal: AbortSignal.timeout(NAMES_TIMEOUT_MS) }).catch(() => [])
    const labels = peerLabels(ids, known ?? [])
    if (labels.length > 0) process.stderr.write(`  Peers: ${escapeForTerminal(labels.join(', '))}\n`)
  }

  /** Milliseconds since the unix epoch. */
  protected now(): number {
    return Date.now()
  }
}

/** Removes the user and password from the URLs in a list of hosts. */
export const withoutCredentials = (hosts: string): string => hosts.split(',').map(publicUrl).join(',')

/** The encoding that --enc and --json select. `isGiven` is about --enc. Throws ClientError if they conflict. */
export function encodingOf({ encoding, json }: Parsed, isGiven: boolean): string {
  const name = String(encoding).toLowerCase()
  if (json && isGiven && name !== 'json')
    throw new ClientError('', `--json and --enc ${escapeError(name)} cannot be combined. Fix: omit one of them`)
  return json ? 'json' : name
}

export function outputOf(encoding: string): Output {
  const name = encoding.toLowerCase()
  if (name !== 'text' && name !== 'json') throw new ClientError('', 'unsupported encoding')
  return new Output(name)
}

function clientOptions(
  flags: GlobalFlags,
  libp2p: Libp2pConnections | undefined,
): NodeClientOptions & { tls: boolean } {
  const auth = credentialsOf(flags)
  const { account } = flags
  // With an unset shell variable, the command would otherwise act on the whole cluster.
  if (account === '') throw new ClientError('', '--account is empty')
  const transport = createNodeTransport({ verifyTls: !flags['no-check-certificate'], openLibp2p: libp2p?.open })
  const log = (text: string) => process.stderr.write(`${new Date().toISOString()}\tDEBUG\tapiclient\t${text}\n`)
  return {
    tls: flags.https || (auth !== undefined && !flags['force-http']),
    timeoutMs: Math.min(Math.max(flags.timeout, 0), MAX_TIMEOUT_S) * 1000,
    transport: warningIfUntrusted(withinRate(flags.debug ? debugTransport(transport, log) : transport), (text) =>
      process.stderr.write(text),
    ),
    auth,
    account,
  }
}
