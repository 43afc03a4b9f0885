import { once } from 'node:events'
import { createServer } from 'node:http'
import { ClusterError, errorText, type Logger } from '@cluster/interface'
import { multiaddr } from '@multiformats/multiaddr'
import type { PeerMetrics } from './peer-metrics.ts'

/** Timeout for a request to the metrics endpoint. Prometheus does not wait longer than this for a scrape by default. */
const TIMEOUT_MS = 10_000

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
  const [host, transport] = multiaddr(address).getComponents()
  const problem = (why: string, cause?: unknown) =>
    new ClusterError(
      'CONFIG_INVALID',
      { file: 'service.json', problems: [`observations.metrics.prometheus_endpoint ${address}: ${why}`] },
      { cause },
    )
  if (host?.value === undefined || transport?.name !== 'tcp')
    throw problem('expected a TCP address such as /ip4/127.0.0.1/tcp/8888')
  try {
    server.listen({ host: host.value, port: Number(transport.value) })
    await once(server, 'listening')
  } catch (err) {
    if (errorText(err).includes('EADDRINUSE'))
      throw new ClusterError('PORT_IN_USE', { address, what: 'metrics' }, { cause: err })
    throw problem(errorText(err), err)
  }
  logger.info(`metrics for Prometheus: ${address}, GET /metrics`)
  return async () => {
    server.close()
    server.closeAllConnections()
  }
}
