import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { onTestFinished } from 'vitest'

export interface ServicePin {
  requestid: string
  status: string
  created: string
  pin: { cid: string; name?: string; origins?: readonly string[]; meta?: Readonly<Record<string, string>> }
}

/** Starts a spec-compliant pinning service for the duration of one test. Returns its API URL. */
export async function startPinningService(
  pins: readonly ServicePin[],
  token: string,
  pageMax = 1_000,
): Promise<string> {
  const server = createServer((request, response) => {
    const respond = (status: number, value: unknown) =>
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(value))
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://service')
    if (request.headers.authorization !== `Bearer ${token}`)
      return respond(401, { error: { reason: 'UNAUTHORIZED', details: 'no such token' } })
    if (request.method !== 'GET' || pathname !== '/psa/pins') return respond(404, { error: { reason: 'NOT_FOUND' } })
    const wanted = (searchParams.get('status') ?? 'pinned').split(',')
    const before = searchParams.get('before')
    const found = pins
      .filter(({ status }) => wanted.includes(status))
      .filter(({ created }) => before === null || Date.parse(created) < Date.parse(before))
      .filter(({ pin }) => searchParams.get('cid')?.split(',').includes(pin.cid) ?? true)
      .sort((a, b) => Date.parse(b.created) - Date.parse(a.created))
    const limit = Math.min(Number(searchParams.get('limit') ?? 10), pageMax)
    return respond(200, { count: found.length, results: found.slice(0, limit) })
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => void server.close())
  // A TCP server has a port.
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/psa`
}
