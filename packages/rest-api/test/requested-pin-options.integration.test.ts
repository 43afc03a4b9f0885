import type { Pin } from '@cluster/interface'
import { ADD_OPTIONS, PIN_OPTIONS } from '@cluster/interface/api'
import * as fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { namesOf, withCanonicalNames } from '../src/http/parameter-names.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const PEER = '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'
const JSON_TYPE = { 'content-type': 'application/json' }

/** Sends a pin request, and returns the pin or the error message. */
async function pinned(query: string, init: RequestInit = {}): Promise<Partial<Pin> | string> {
  const api = fakeApi()
  const pin = vi.spyOn(api, 'pin')
  const { url } = await startServer(api)
  const response = await fetch(`${url}/pins/${CID}${query}`, { method: 'POST', ...init })
  const [call] = pin.mock.calls
  // A rejected request must not change the cluster.
  expect(call === undefined).toBe(response.status === 400)
  return call?.[0] ?? JSON.parse(await response.text()).message
}

const TWO_TO_THREE = { replicationFactorMin: 2, replicationFactorMax: 3 }

describe('options that Go ignores', () => {
  it.each<readonly [string, Partial<Pin>]>([
    ['?replication_factor_min=2&replication_factor_max=3', TWO_TO_THREE],
    ['?replicationFactorMin=2&replicationFactorMax=3', TWO_TO_THREE],
    ['?rmin=2&rmax=3', TWO_TO_THREE],
    ['?replication_factor=2', { replicationFactorMin: 2, replicationFactorMax: 2 }],
    [`?allocations=${PEER}`, { userAllocations: [PEER] }],
    [`?user_allocations=${PEER}&name=a`, { userAllocations: [PEER], name: 'a' }],
    ['?replication-min=2&replication_factor_min=2&rmax=3', TWO_TO_THREE],
    ['?replication-min=&replication-max=3&rmin=2', TWO_TO_THREE],
    ['?recursive=false', { mode: 'direct' }],
    ['?recursive=true', { mode: 'recursive' }],
    ['?recursive=false&mode=recursive', { mode: 'recursive' }],
    ['?name=a&name=a&x=1&x=2', { name: 'a' }],
    ['?_=1734700000&verbose=true&x', { name: '', replicationFactorMin: 0 }],
  ])('%s is applied', async (query, options) => {
    expect(await pinned(query)).toMatchObject(options)
  })

  it.each([
    ['?mode=dirct', 'mode cannot be "dirct": did you mean direct?'],
    ['?user-allocations=node1,node2', 'parameter user-allocations: "node1,node2" is not a peer ID, such as 12D3KooW…'],
    ['?replicaton-min=2', 'unknown parameter replicaton-min: did you mean replication-min?'],
    ['?replication_mni=2', 'unknown parameter replication_mni: did you mean replication-min?'],
    ['?nmae=a', 'unknown parameter nmae: did you mean name?'],
    ['?expires_in=1h', 'unknown parameter expires_in: did you mean expire-in?'],
    ['?metadata=a', 'parameter metadata: pass metadata as meta-KEY=VALUE'],
    ['?expires=1h', 'unknown parameter expires: did you mean expire-in or expire-at?'],
    ['?repl=1', 'unknown parameter repl: did you mean replication?'],
    ['?name=a&name=b', 'parameter name is given twice, with different values'],
    ['?meta=a', 'parameter meta: pass metadata as meta-KEY=VALUE'],
    ['?meta-a=1&meta[a]=2', 'parameter meta-a is given twice, with different values'],
    ['?meta-a=1&meta-a=2', 'parameter meta-a is given twice, with different values'],
    ['?replication-min=2&rmin=3', 'parameter replication-min is given twice, with different values'],
    [
      '?replication_factor_min=x',
      'parameter replication-min invalid: "x" is not a number of peers, such as 2, or -1 for all',
    ],
  ])('%s is rejected: %s', async (query, why) => {
    expect(await pinned(query)).toBe(why)
  })
})

describe('options in the body', () => {
  const json = (value: unknown): RequestInit => ({ body: JSON.stringify(value), headers: JSON_TYPE })

  it('are applied like those in the query', async () => {
    const body = {
      cid: CID,
      replication_factor_min: 2,
      replication_factor_max: 3,
      name: 'a',
      user_allocations: [PEER],
      metadata: { k: 'v' },
      expire_at: null,
      origins: [],
      mode: 'direct',
      allocations: null,
    }
    const options = { ...TWO_TO_THREE, name: 'a', userAllocations: [PEER], metadata: { k: 'v' }, mode: 'direct' }
    expect(await pinned('', json(body))).toMatchObject(options)
    expect(await pinned('', json({ recursive: false }))).toMatchObject({ mode: 'direct' })
    expect(await pinned('', json({ pin_options: { name: 'b', rmin: 2, rmax: 3 } }))).toMatchObject({
      ...TWO_TO_THREE,
      name: 'b',
    })
    expect(await pinned('?name=a', json({ replicas: 2 }))).toMatchObject({ name: 'a', replicationFactorMax: 2 })
    const form = { body: new URLSearchParams({ 'replication-min': '2', rmax: '3' }) }
    expect(await pinned('', form)).toMatchObject(TWO_TO_THREE)
  })

  it('may be a pin from an earlier response', async () => {
    const api = fakeApi()
    const { url } = await startServer(api)
    const post = async (body?: string) => {
      const response = await fetch(`${url}/pins/${CID}?name=a&replication=1`, { method: 'POST', ...(body && { body }) })
      return { status: response.status, text: await response.text() }
    }
    const { text } = await post()
    const pin = { ...JSON.parse(text), user_allocations: [PEER], allocations: [PEER, CID] }
    expect(await post(JSON.stringify({ ...pin, replication_factor_min: 1 }))).toMatchObject({ status: 200 })
  })

  it('may be empty', async () => {
    for (const value of [{}, [], null, '', { headers: { accept: '*/*' }, timeout: 5 }])
      expect(await pinned('?name=a', json(value))).toMatchObject({ name: 'a' })
    expect(await pinned('', { body: 'anything', headers: { 'content-type': 'text/plain' } })).toMatchObject({
      name: '',
    })
  })

  it.each<readonly [string, unknown, string]>([
    ['', { replication_factr_min: 2 }, 'unknown parameter replication_factr_min: did you mean replication-min?'],
    ['', { cid: PEER }, 'invalid cid'],
    ['', { cid: CID.replace('w6', 'w7') }, 'the CID in the body differs from the one in the path'],
    ['', { name: { a: 1 } }, 'name in the body: {"a":1} is not a string or a number'],
    ['?replication=3', { replication: 2 }, 'parameter replication is given twice, with different values'],
  ])('%s and %j are rejected', async (query, value, why) => {
    expect(await pinned(query, json(value))).toContain(why)
  })

  it('are rejected if they are truncated', async () => {
    expect(await pinned('', { body: '{"name": "a"', headers: JSON_TYPE })).toContain('error decoding request body')
  })
})

it('POST /add accepts the same names', async () => {
  const api = fakeApi()
  const { url } = await startServer(api)
  const add = (query: string) => {
    const body = new FormData()
    body.append('file', new Blob(['a']), 'a')
    return fetch(`${url}/add?${query}`, { method: 'POST', body })
  }
  expect((await add(`allocations=${PEER}&raw_leaves=true`)).status).toBe(200)
  expect(api.adds[0]?.options).toMatchObject({ userAllocations: [PEER], rawLeaves: true })
  expect(await (await add('wrap-with-directry=true')).json()).toMatchObject({
    message: 'unknown parameter wrap-with-directry: did you mean wrap-with-directory?',
  })
  expect((await add('wrap=true&pin=false&trickle=1')).status).toBe(200)
  expect(api.adds[1]?.options).toMatchObject({ wrap: true, noPin: true, layout: 'trickle' })
  expect((await add('only-hash=true')).status).toBe(400)
  expect((await add('pin=true&only-hash=false')).status).toBe(200)
  expect(api.adds[2]?.options).toMatchObject({ noPin: false })
  expect(api.adds).toHaveLength(3)
})

it('all spellings of a parameter name are equivalent', async () => {
  const name = fc.constantFrom(...[...PIN_OPTIONS, ...ADD_OPTIONS].map((parameter) => parameter.name))
  const styles = fc.constantFrom<(name: string) => string>(
    (text) => text,
    (text) => text.replaceAll('-', '_'),
    (text) => text.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase()),
    (text) => text.toUpperCase(),
  )
  const names = namesOf([...PIN_OPTIONS, ...ADD_OPTIONS].map(({ name }) => name))
  await fc.assert(
    fc.property(name, styles, fc.string(), (plain, style, value) => {
      expect(withCanonicalNames(new Map([[style(plain), value]]), names).get(plain)).toBe(value)
    }),
  )
})
