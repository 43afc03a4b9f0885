import type { Endpoint, Transport } from '@cluster/rest-api/client'

const urlOf = ({ protocol, hostname, port, socketPath, base }: Endpoint, path: string): string =>
  socketPath === undefined ? `${protocol}//${hostname}:${port}${base}${path}` : `unix:${socketPath}:${path}`

/** A transport that logs each request and response. */
export const debugTransport =
  (transport: Transport, log: (text: string) => void): Transport =>
  async (request) => {
    log(`${request.method}: ${urlOf(request.endpoint, request.path)}`)
    const response = await transport(request)
    log(`Response status: ${response.status}`)
    const hasToken = request.method === 'POST' && /^\/(invitations|token)/.test(request.path) && response.status < 300
    const decoder = new TextDecoder()
    const body = async function* (): AsyncIterable<Uint8Array> {
      for await (const chunk of response.body) {
        log(`Response body: ${hasToken ? '(hidden)' : decoder.decode(chunk, { stream: true })}`)
        yield chunk
      }
    }
    return { ...response, body: body() }
  }
