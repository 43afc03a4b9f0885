import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { ClusterError } from '@cluster/interface'
import { MemoryLogger } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import { loadConfig } from '../../src/config/load.ts'
import { fetchSource } from '../../src/config/source.ts'
import { EXIT, exitCodeOf } from '../../src/exit-codes.ts'
import { temporaryFolder } from '../folder.ts'
import { goldenText } from './golden-file.ts'

/**
 * Starts an HTTP server with a fixed status and body for each path. For status 302, the body is used as the redirect
 * location.
 */
async function serve(answers: Readonly<Record<string, readonly [number, string]>>): Promise<string> {
  const server = createServer((request, response) => {
    const [status, body] = answers[request.url ?? ''] ?? [404, 'not here']
    if (status === 302) response.writeHead(status, { location: body }).end()
    else response.writeHead(status).end(body)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  // A listening TCP server always has an AddressInfo.
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

function load(source: string, logger = new MemoryLogger()) {
  const folder = temporaryFolder()
  writeFileSync(join(folder, 'service.json'), JSON.stringify({ source, cluster: 'ignored' }))
  return loadConfig({ folder, env: { CLUSTER_PEERNAME: 'local' }, logger })
}

describe('a service.json with a source', () => {
  it('uses the remote configuration with local environment overrides', async () => {
    const url = await serve({ '/there': [200, goldenText('service.json')], '/moved': [302, '/there'] })
    const logger = new MemoryLogger()
    const { config } = await load(`${url}/moved`, logger)
    expect(config.cluster.peername).toBe('local')
    expect(config.cluster.secret).toHaveLength(32)
    expect(logger.lines.map(({ component, text }) => `${component}: ${text}`)).toEqual([
      `config: loading configuration from ${url}/moved`,
    ])
  })

  it('is rejected with the HTTP status and body', async () => {
    const url = await serve({})
    await expect(load(`${url}/x`)).rejects.toThrow(`${url}/x: unsuccessful request (404): not here`)
  })

  it('is fetched with the credentials in its URL, which are never shown', async () => {
    const server = createServer(({ headers: { authorization } }, response) => {
      const isKnown = authorization === `Basic ${btoa('me:p@ss')}`
      response.writeHead(isKnown ? 200 : 401).end(isKnown ? goldenText('service.json') : '')
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void server.close())
    const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
    const logger = new MemoryLogger()
    await load(`http://me:p%40ss@${host}/`, logger)
    expect(logger.lines.map(({ text }) => text)).toEqual([`loading configuration from http://${host}/`])
    await expect(load(`http://me:wrong@${host}/`)).rejects.toThrow(
      new ClusterError('CONFIG_INVALID', { file: `http://${host}/`, problems: ['unsuccessful request (401): '] }),
    )
  })

  it('fails with a retryable error if the source is unreachable', async () => {
    const url = await serve({ '/busy': [503, 'later'] })
    for (const source of ['http://127.0.0.1:1/x', `${url}/busy`]) {
      const err = await load(source).catch((thrown: unknown) => thrown)
      expect(String(err)).toContain(`could not fetch configuration from source: ${source}: `)
      expect(exitCodeOf(err)).toBe(EXIT.network)
    }
  })

  it('is rejected if the remote configuration has a source itself', async () => {
    const url = await serve({ '/a': [200, '{"source": "http://127.0.0.1/b"}'] })
    await expect(load(`${url}/a`)).rejects.toThrow('a sourced configuration cannot point to another source')
  })

  it('is rejected if the source does not respond or stalls mid-response', async () => {
    const server = createServer((request, response) => {
      if (request.url === '/half') response.writeHead(200).write('{')
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => {
      server.closeAllConnections()
      server.close()
    })
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    for (const path of ['/never', '/half']) {
      await expect(fetchSource(`${url}${path}`, 50)).rejects.toThrow(
        `could not fetch configuration from source: ${url}${path}: no complete response within 50ms`,
      )
    }
  })

  it('is rejected if the source is not JSON', async () => {
    const url = await serve({ '/a': [200, 'nope'] })
    await expect(load(`${url}/a`)).rejects.toThrow('invalid JSON')
  })
})
