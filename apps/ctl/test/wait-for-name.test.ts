import type { PinRequest, RequestQuery } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { expect, it, onTestFinished, vi } from 'vitest'
import { waitForName } from '../src/wait-for-name.ts'

const version = (createdAt: number, status: PinRequest['status'], other: Partial<PinRequest> = {}) => ({
  ...{ id: `v${createdAt}`, cid: `cid${createdAt}`, account: 'admin', name: 'docs', keep: 1, createdAt, status },
  ...other,
})

/** Waits for version 5, which follows version 1. Each poll sees the next list of requests, newest first. */
function wait(...polls: readonly (readonly ReturnType<typeof version>[])[]) {
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => stderr.mockRestore())
  let poll = -1
  const client = {
    async request(id: string) {
      const found = polls[++poll]?.find((each) => each.id === id)
      return found ?? Promise.reject(new RestError(404, 'not found', 'REQUEST_NOT_FOUND'))
    },
    requests: async ({ after = 0 }: RequestQuery) => ({
      requests: polls[poll]?.filter((each) => each.createdAt > after),
    }),
    status: () => Promise.reject(new RestError(500, 'no status')),
  }
  // The wait uses only these methods, and these fields of a request.
  const session = { client: client as unknown as RestClient, caller: async () => undefined }
  return waitForName(session, { id: 'v5', name: 'docs', createdAt: 1 }, 0).then(({ id }) => [
    id,
    stderr.mock.calls.join(''),
  ])
}

it('a version that is pinned needs no note', async () => {
  expect(await wait([version(6, 'pinned'), version(5, 'pinned')])).toEqual(['v5', ''])
})

it('a released version counts once a newer one is pinned, and says so', async () => {
  const note = 'a newer version of "docs" has already replaced this one: cid6\n'
  expect(await wait([version(7, 'failed'), version(6, 'pinned')])).toEqual(['v6', note])
  expect((await wait([version(6, 'pinning'), version(1, 'pinned')], [version(7, 'pinned')]))[0]).toBe('v7')
})

it('a released version fails with its only successor', async () => {
  await expect(wait([version(6, 'failed', { error: 'disk full' })])).rejects.toThrow('disk full')
})

it.each([
  ['the version before it', [[version(1, 'pinned')]]],
  ['a concurrent, older version', [[version(5, 'pinning')], [version(3, 'pinned')]]],
  ["another account's version", [[version(6, 'pinned', { account: 'other' })]]],
  ['a request that is no version', [[version(6, 'pinned', { keep: undefined })]]],
])('a removed version does not count as replaced by %s', async (_, polls) => {
  await expect(wait(...polls)).rejects.toThrow('has removed this version')
})
