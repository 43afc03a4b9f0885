import { HttpClient, type HttpClientOptions } from '@cluster/runtime/http'
import type { Endpoint } from './host.ts'

export function httpClientOf(
  { protocol, hostname, port, socketPath }: Endpoint,
  options: HttpClientOptions,
): HttpClient {
  if (socketPath !== undefined) return new HttpClient(`${protocol}//localhost`, { ...options, socketPath })
  const [host = '', zone] = hostname.replace(/^\[|\]$/g, '').split('%')
  return new HttpClient(`${protocol}//${host.includes(':') ? `[${host}]` : host}:${port}`, { ...options, zone })
}
