import { X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import type { Duplex } from 'node:stream'
import { dashboard } from '@cluster/dashboard'
import type { Host } from '@cluster/host'
import {
  type Clock,
  type ClusterApi,
  ClusterError,
  type ConfigChange,
  errorText,
  type GatewayInfo,
  type Logger,
  type MultiaddrText,
  type Tracing,
} from '@cluster/interface'
import { createRestServer, type HttpService, type RequestRecord, type RestServer } from '@cluster/rest-api'
import { createApiHost, serveLibp2p } from '@cluster/rest-api/libp2p'
import { createPinningService } from '@cluster/rest-api/pinning-service'
import { createIpfsProxy } from '@cluster/rest-api/proxy'
import { Stops } from '@cluster/runtime'
import type { S3Server } from '@cluster/s3'
import { restUsersOf } from '../config/own-user.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { type Identity, parseIdentity } from '../identity.ts'
import type { CertificateFacts } from '../metrics/facts.ts'
import type { PeerMetrics } from '../metrics/peer-metrics.ts'
import { ownIps } from '../reachable.ts'
import { dashboardUrls } from './dashboard-urls.ts'
import { type RunningGateway, startGateway } from './gateway.ts'

export interface ApiDeps {
  config: ServiceConfig
  configFolder: string
  identity: Identity
  clock: Clock
  logger: Logger
  metrics: PeerMetrics | undefined
  tracing: Tracing | undefined
}

type HttpSection = NonNullable<ServiceConfig['api']['pinsvcapi']>
type OnStop = (stop: () => Promise<void>) => void

/** Runs the APIs that have a section in the configuration. */
export class Apis {
  readonly #deps: ApiDeps
  readonly #stops = new Stops()
  readonly #servers = new Map<'restapi' | 'pinsvcapi', RestServer>()
  readonly #certificates = new Map<CertificateFacts['api'], CertificateFacts>()
  #attach: ((connection: Duplex) => void) | undefined
  #dashboards: readonly string[] = []
  #gateway: RunningGateway | undefined
  #s3: S3Server | undefined
  /** The current users of the REST API, which are also those of an API without its own. */
  #users: HttpSection['basic_auth_credentials']
  /** The current CORS settings of the REST API, which a proxy without a daemon follows. */
  #cors: HttpSection | undefined

  constructor(deps: ApiDeps) {
    this.#deps = deps
    this.#users = restUsersOf(deps.config, deps.identity)
    this.#cors = deps.config.api.restapi
  }

  /** The URLs of the dashboard. Empty if it is disabled. */
  get dashboards(): readonly string[] {
    return this.#dashboards
  }

  readonly gateway = (): GatewayInfo => this.#gateway?.info ?? { url: undefined, hasSubdomains: false }

  /** The TLS certificates in use. */
  get certificates(): readonly CertificateFacts[] {
    return [...this.#certificates.values()]
  }

  /**
   * Serves the REST API on the peer's libp2p host, unless the API has its own host. Call this before the host starts.
   */
  async offerOn(host: Host, secretAdmits: () => Promise<boolean>): Promise<void> {
    const { config, clock } = this.#deps
    const { restapi } = config.api
    if (restapi === undefined || restapi.libp2p_listen_multiaddress.length > 0) return
    const accept = (connection: Duplex) => {
      if (this.#attach === undefined) connection.destroy()
      else this.#attach(connection)
    }
    await serveLibp2p(host, accept, clock, { hasClusterSecret: config.cluster.secret !== undefined, secretAdmits })
  }

  /**
   * Starts the HTTP APIs. `own` holds the libp2p addresses of this peer. Throws PORT_IN_USE or CONFIG_INVALID. Call
   * `stop` even after an error, since some APIs may have started.
   */
  async start(api: Partial<ClusterApi>, own: readonly MultiaddrText[]): Promise<void> {
    const { config, configFolder, identity, clock, logger, metrics, tracing } = this.#deps
    const onStop = this.#stops.add
    const { restapi, ipfsproxy, pinsvcapi, gateway, s3 } = servedApis(config, identity)
    const options = { folder: configFolder }
    const depsFor = (facility: string) => ({
      api,
      clock,
      logger: logger.child(facility),
      tracing,
      onAnswer: metrics && ((request: RequestRecord) => metrics.observeRequest(facility, request)),
    })
    // The gateway comes first, since the APIs must know which origins are its pages.
    if (gateway !== undefined) {
      this.#gateway = await startGateway(api, gateway, this.#deps)
      onStop(this.#gateway.service.stop)
      await this.#noteCertificate('gateway', gateway)
    }
    const allowAnonymous = config.cluster.allow_anonymous
    const users = () => this.#users
    const access = { ...options, allowAnonymous, fallbackUsers: users }
    if (ipfsproxy !== undefined) {
      const daemon = config.ipfs_connector.embedded === undefined
      const deps = { ...depsFor('ipfsproxy'), allowAnonymous, users, cors: () => this.#cors }
      const proxy = createIpfsProxy(deps, ipfsproxy, { ...options, daemon })
      await startService(proxy, onStop)
      const upstream = daemon ? ipfsproxy.node_multiaddress : 'no daemon, since IPFS is embedded'
      for (const address of proxy.addresses) logger.child('ipfsproxy').info(`IPFS Proxy: ${address} -> ${upstream}`)
    }
    if (restapi !== undefined) {
      const { dashboard: hasPages, show_log: _, ...section } = restapi
      const ui: typeof dashboard = (app) => dashboard(app, { gateway: this.gateway })
      const pages = hasPages ? ui : undefined
      const rest = createRestServer(depsFor('restapi'), httpSection(section), { ...access, pages })
      await startService(rest, onStop)
      this.#attach = rest.attach
      this.#servers.set('restapi', rest)
      onStop(async () => {
        this.#attach = undefined
      })
      await this.#listening('restapi', restapi, rest, own, onStop)
      await this.#updateDashboards(restapi, rest)
      const [page] = this.#dashboards
      if (page !== undefined) logger.child('restapi').info(`Dashboard: ${page}`)
    }
    if (pinsvcapi !== undefined) {
      const service = createPinningService(depsFor('pinsvcapi'), httpSection(pinsvcapi), access)
      await startService(service, onStop)
      this.#servers.set('pinsvcapi', service)
      await this.#listening('pinsvcapi', pinsvcapi, service, [], onStop)
    }
    if (s3 !== undefined) {
      this.#s3 = (await import('@cluster/s3')).createS3Server(depsFor('s3'), s3, options)
      await startService(this.#s3, onStop)
      await this.#noteCertificate('s3', s3)
      for (const address of this.#s3.addresses) logger.child('s3').info(`S3 API: ${address}`)
    }
  }

  /**
   * Applies new credentials, headers, CORS settings and certificates to the running APIs. Returns a change for each
   * certificate that was replaced.
   */
  async configure(config: ServiceConfig): Promise<readonly ConfigChange[]> {
    const { identity } = this.#deps
    const api = servedApis(config, identity)
    const changes: ConfigChange[] = []
    for (const [name, server] of this.#servers) {
      const section = api[name]
      if (section === undefined || !(await server.configure(httpSection(section)))) continue
      changes.push({ key: `api.${name}.ssl_cert_file`, what: 'has a new certificate' })
      await this.#noteCertificate(name, section)
    }
    const rest = this.#servers.get('restapi')
    this.#users = restUsersOf(config, identity)
    if (api.restapi && rest) this.#cors = api.restapi
    if (changes.length > 0 && api.restapi && rest) await this.#updateDashboards(api.restapi, rest)
    const { gateway } = api
    if (
      gateway &&
      (await this.#gateway?.service.renewTls({ cert: gateway.ssl_cert_file, key: gateway.ssl_key_file }))
    ) {
      changes.push({ key: 'api.gateway.ssl_cert_file', what: 'has a new certificate' })
      await this.#noteCertificate('gateway', gateway)
    }
    if (api.s3 && (await this.#s3?.configure(api.s3))) {
      changes.push({ key: 'api.s3.ssl_cert_file', what: 'has a new certificate' })
      await this.#noteCertificate('s3', api.s3)
    }
    return changes
  }

  /** Stops all APIs. It is safe to call this more than once. */
  stop(): Promise<void> {
    return this.#stops.run()
  }

  async #noteCertificate(
    api: CertificateFacts['api'],
    { ssl_cert_file: file }: Pick<HttpSection, 'ssl_cert_file'>,
  ): Promise<void> {
    if (file === '') return
    const expiresMs = new X509Certificate(await readFile(file)).validToDate.getTime()
    this.#certificates.set(api, { api, file, expiresMs })
  }

  async #updateDashboards(
    { dashboard: hasPages, ssl_cert_file: file }: NonNullable<ServiceConfig['api']['restapi']>,
    { addresses }: HttpService,
  ): Promise<void> {
    if (!hasPages) return
    const certificate = file === '' ? undefined : new X509Certificate(await readFile(file))
    this.#dashboards = dashboardUrls(addresses, { certificate, hostname: hostname(), ips: ownIps() })
  }

  /** Logs the addresses of an API. If its section configures a separate libp2p host, starts that host. */
  async #listening(
    name: 'restapi' | 'pinsvcapi',
    section: HttpSection,
    service: HttpService,
    own: readonly MultiaddrText[],
    onStop: OnStop,
  ): Promise<void> {
    const { config, clock, logger } = this.#deps
    await this.#noteCertificate(name, section)
    const title = name.toUpperCase()
    const users = section.basic_auth_credentials ?? (config.cluster.allow_anonymous ? null : this.#users)
    const scheme = users === null ? 'HTTP' : 'HTTP - authenticated'
    for (const address of service.addresses) logger.child(name).info(`${title} (${scheme}): ${address}`)
    const separate =
      section.libp2p_listen_multiaddress.length > 0 ? await startHost(name, section, service, clock, onStop) : own
    if (separate.length > 0)
      logger.child(name).info(`${title} (libp2p-http): ENABLED. Listening on: ${separate.join(' ')}`)
  }
}

function servedApis(config: ServiceConfig, identity: Identity): ServiceConfig['api'] {
  const { api } = config
  if (!api.restapi?.basic_auth_credentials) return api
  return { ...api, restapi: { ...api.restapi, basic_auth_credentials: restUsersOf(config, identity) } }
}

async function startService(service: HttpService, onStop: OnStop): Promise<void> {
  await service.start()
  onStop(() => service.stop())
}

/** Starts a separate libp2p host for one API, without the cluster secret. Returns its addresses. */
async function startHost(
  name: string,
  section: HttpSection,
  service: HttpService,
  clock: Clock,
  onStop: OnStop,
): Promise<readonly MultiaddrText[]> {
  const listen = section.libp2p_listen_multiaddress
  const { privateKey } = parseIdentity(section, `service.json: api.${name}`)
  try {
    const host = await createApiHost({ privateKey, listen })
    onStop(async () => host.stop())
    await serveLibp2p(host, service.attach, clock)
    return host.getMultiaddrs().map(String)
  } catch (err) {
    const key = `api.${name}.libp2p_listen_multiaddress`
    const address = listen.join(', ')
    if (/EADDRINUSE/.test(errorText(err))) throw new ClusterError('PORT_IN_USE', { address, what: key }, { cause: err })
    const problems = [`${key}: cannot listen on ${address}: ${errorText(err)}`]
    throw new ClusterError('CONFIG_INVALID', { file: 'service.json', problems }, { cause: err })
  }
}

/** Converts a section of service.json to the settings that @cluster/rest-api expects. */
function httpSection(section: HttpSection) {
  const { libp2p_listen_multiaddress: _listen, id: _id, private_key: _key, ...rest } = section
  return rest
}
