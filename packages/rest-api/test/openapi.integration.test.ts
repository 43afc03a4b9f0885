import { readFileSync } from 'node:fs'
import { ClusterError } from '@cluster/interface'
import type { Route } from '@cluster/interface/api'
import { ROUTES, type RouteName } from '@cluster/interface/api'
import { Validator } from '@seriousme/openapi-schema-validator'
import { describe, expect, test } from 'vitest'
import { openApiDocument } from '../src/contract/openapi.ts'
import { UPLOAD_TOKEN } from './busy-accounts.ts'
import { busyCluster, headersOf, requestOf } from './busy-cluster.ts'
import { checkDocumented } from './documented.ts'
import { type RawResponse, rawRequest } from './raw-request.ts'
import { type Recording, routeNameOf } from './recorded-api.ts'
import { fakeApi, startServer } from './server-for-test.ts'

test('the document is a valid OpenAPI document', async () => {
  const result = await new Validator().validate(structuredClone(openApiDocument('1.2.3')))
  expect(result.errors).toBeUndefined()
  expect(result.valid).toBe(true)
})

test('the server serves it, with every route', async () => {
  const { port } = await startServer(fakeApi())
  const answer = await rawRequest(port, { path: '/openapi.json' })
  const document = JSON.parse(answer.body)
  expect(document).toEqual(JSON.parse(JSON.stringify(openApiDocument('1.1.6'))))
  const operations = Object.values<Record<string, { operationId: string }>>(document.paths).flatMap((path) =>
    Object.values(path).map(({ operationId }) => operationId),
  )
  expect(operations.sort()).toEqual(Object.keys(ROUTES).sort())
})

describe('the recorded responses of Go peers match the document', () => {
  const recordings: Recording[] = JSON.parse(readFileSync(new URL('golden/rest.json', import.meta.url), 'utf8'))

  test.each(recordings.filter(({ response }) => response.status === 200))('$name', ({ request, response }) => {
    const name = routeNameOf(request)
    expect(name).toBeDefined()
    if (name !== undefined) checkDocumented(name, { ...response, chunked: false })
  })
})

describe('the responses of this server match the document', () => {
  for (const [name, route] of Object.entries<Route>(ROUTES)) {
    // The cast is safe: `name` is a key of `ROUTES`.
    const check = (answer: RawResponse) => checkDocumented(name as RouteName, answer)

    test.each(['application/json', 'application/x-ndjson'])(`${name}, as %s`, async (accept) => {
      const { port } = await startServer(await busyCluster(), name === 'token' || name === 'login' ? WITH_USERS : {})
      const credentials = route.access === 'upload' ? UPLOADER : USER
      const answer = await rawRequest(port, {
        ...requestOf(route),
        headers: [...headersOf(route, accept), ...credentials],
      })
      expect(answer.status).toBeLessThan(300)
      expect(answer.body === '').toBe(route.answer.kind === 'nothing')
      check(answer)
    })

    test(`${name}, when it fails`, async () => {
      const api = new Proxy(fakeApi(), {
        get: () => busy,
      })
      const { port } = await startServer(api, WITH_USERS)
      check(await rawRequest(port, { ...requestOf(route), headers: [...headersOf(route, '*/*'), ...USER] }))
      check(await rawRequest(port, { ...requestOf(route), headers: headersOf(route, '*/*') }))
    })
  }
})

const busy = () => {
  throw new ClusterError('BUSY', { queue: 'x', limit: 1 })
}

const USER: [string, string][] = [['Authorization', `Basic ${btoa('alice:secret')}`]]
const UPLOADER: [string, string][] = [['Authorization', `Bearer ${UPLOAD_TOKEN}`]]
const WITH_USERS = { basic_auth_credentials: { alice: 'secret' } }
