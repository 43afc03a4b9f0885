import { describe, expect, it } from 'vitest'
import { createClient as createBrowserClient } from '../src/client/browser.ts'
import { createClient, createNodeTransport, createRestClient, type Transport } from '../src/client/index.ts'

const transport: Transport = () => Promise.reject(new Error('sent'))
const UNKNOWN: object = { colour: 'blue' }
/** The most that a method takes before its options. */
const LEADING = ['a', 'b', {}]

describe.each([createClient, createBrowserClient, createRestClient])('constructor %#', (create) => {
  const client = create({ transport })

  it('rejects unknown options, also of the credentials', () => {
    expect(() => create({ transport, ...UNKNOWN })).toThrow('unknown client option: colour')
    expect(() => create({ transport, auth: { token: 't', ...UNKNOWN } })).toThrow('unknown auth option: colour')
  })

  it.each(Object.entries(client))('%s rejects an unknown key in its options', async (name, method) => {
    const errors = []
    // The options are the last argument that a method takes.
    for (let count = 0; count <= LEADING.length; count++)
      try {
        const result = method(...LEADING.slice(0, count).map(() => undefined), UNKNOWN)
        await result.catch?.(() => undefined)
      } catch (err) {
        errors.push(String(err))
      }
    expect(errors).toContainEqual(expect.stringContaining(`TypeError: unknown ${name} option: colour. Valid options: `))
  })

  it.each<object>([{ status: ['failed'] }, { cid: 'bafkqaaa' }])('does not list every request for %j', (query) => {
    expect(() => client.requests(query)).toThrow(/unknown requests option: .* cids, .*statuses/)
  })

  it('rejects options in the wrong place', () => {
    const [ready, unpin] = [client.ready, client.unpin] as ((...args: unknown[]) => unknown)[]
    expect(() => ready?.({}, { signal: undefined })).toThrow('ready got 2 arguments, but takes at most 1')
    expect(() => unpin?.('bafkqaaa', true)).toThrow('unpin options must be an object, not a boolean')
  })
})

it("Node's transport rejects unknown options, and its options cannot be given for another transport", () => {
  expect(() => createNodeTransport(UNKNOWN)).toThrow('unknown transport option: colour')
  expect(() => createClient({ transport, verifyTls: false })).toThrow('unknown client option: verifyTls')
})
