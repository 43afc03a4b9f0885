import { type RestClient, RestError } from '@cluster/rest-api/client'
import { expect, it } from 'vitest'
import { Backups } from '../src/download/of-backup.ts'

function existAfter(error: RestError): Promise<boolean> {
  const client: Pick<RestClient, 'requests'> = { requests: () => Promise.reject(error) }
  return new Backups(client as RestClient, '/ipfs/cid', undefined).exist()
}

it.each([
  ['a bad gateway', 502, undefined],
  ['a dropped connection', 0, undefined],
  ['a refusal by a proxy', 403, undefined],
] as const)('%s does not turn a backup into other content', async (_, status, code) => {
  const error = new RestError(status, 'no answer', code)
  await expect(existAfter(error)).rejects.toBe(error)
})

it.each([
  ['a Go peer', 404, undefined],
  ['a program without that operation', 501, 'NOT_IMPLEMENTED'],
  ['a cluster without named pins', 409, 'ACCOUNTS_UNSUPPORTED'],
  ['a token that may not ask', 403, 'SCOPE_MISSING'],
] as const)('%s has no backups', async (_, status, code) => {
  expect(await existAfter(new RestError(status, 'not here', code))).toBe(false)
})
