import { once } from 'node:events'
import { createServer } from 'node:http'
import { ClusterError, errorText, type Logger } from '@cluster/interface'
import { multiaddr } from '@multiformats/multiaddr'
import type { PeerMetrics } from './peer-metrics.ts'

/** Timeout for a request to the metrics endpoint. Prometheus does not wait longer than this for a scrape by default. */
const TIMEOUT_MS = 10_000

/** Converts `prometheus_endpoint` to Node's listen options. Throws unless it is a TCP address. */
export function metricsSocketOf(address: string): { host: string; port: number } {
  const [host, transport] = address.startsWith('/unix/') ? [] : multiaddr(address).getComponents()
  if (host?.value === undefined || transport?.name !== 'tcp')
    throw new Error('expected a TCP address such as /ip4/127.0.0.1/tcp/8888')
  return { host: host.value, port: Number(transport.value) }
}

/** Serves `GET /metrics`, as Go does. Returns a function that stops the server. Throws PORT_IN_USE, CONFIG_INVALID. */
export async function serveMetrics(
  metrics: PeerMetrics,
  address: string,
  logger: Logger,
): Promise<() => Promise<void>> {
  const server = createServer({ requestTimeout: TIMEOUT_MS }, (request, response) => {
    if (request.url?.split('?', 1)[0] !== '/metrics') return void response.writeHead(404).end('GET /metrics\n')
    metrics.text().then(
      (text) => response.writeHead(200, { 'Content-Type': metrics.contentType }).end(text),
      (err: unknown) => {
        logger.error('cannot collect metrics', { err })
        response.writeHead(500).end(`${errorText(err)}\n`)
      },
    )
  })
  try {
    server.listen(metricsSocketOf(address))
    await once(server, 'listening')
  } catch (err) {
    if (errorText(err).includes('EADDRINUSE'))
      throw new ClusterError('PORT_IN_USE', { address, what: 'metrics' }, { cause: err })
    const problems = [`observations.metrics.prometheus_endpoint ${address}: ${errorText(err)}`]
    throw new ClusterError('CONFIG_INVALID', { file: 'service.json', problems }, { cause: err })
  }
  logger.info(`metrics for Prometheus: ${address}, GET /metrics`)
  return async () => {
    server.close()
    server.closeAllConnections()
  }
}
