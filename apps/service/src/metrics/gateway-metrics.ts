import type { ResponseRecord } from '@cluster/gateway'
import { Counter, Histogram, type Registry } from 'prom-client'

/**
 * Registers the gateway's metrics, and returns the function that counts a response. No label has a host or a CID, since
 * visitors choose those.
 */
export function registerGatewayMetrics(registry: Registry): (response: ResponseRecord) => void {
  const byKind = (name: string, help: string) => ({
    name: `ipfscluster_gateway_${name}`,
    help,
    labelNames: ['kind'],
    registers: [registry],
  })
  const requests = new Counter({
    ...byKind('requests_total', 'Requests to the gateway, by the kind of response and its status'),
    labelNames: ['kind', 'status'],
  })
  const sent = new Counter(byKind('sent_bytes_total', 'Body bytes of the responses that have ended'))
  const buckets = [0.001, 0.005, 0.02, 0.1, 0.5, 2, 10, 60]
  const firstByte = new Histogram({ ...byKind('first_byte_seconds', 'Time until a response starts'), buckets })
  const duration = new Histogram({ ...byKind('request_duration_seconds', 'Time until a response ends'), buckets })
  return ({ kind, status, bytes, firstByteSeconds, seconds }) => {
    requests.inc({ kind, status })
    sent.inc({ kind }, bytes)
    firstByte.observe({ kind }, firstByteSeconds)
    duration.observe({ kind }, seconds)
  }
}
