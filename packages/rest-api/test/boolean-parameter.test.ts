import { describe, expect, test, vi } from 'vitest'
import { DRY_RUN, FORCE, PURGE, REMOVE } from '../src/contract/parameters.ts'
import type { Route } from '../src/contract/route.ts'
import { ROUTES } from '../src/contract/routes.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const PEER = '12D3KooWKSnRizGDkhdoQrqVENWNYeFZLtgQPT9N9JBHyNkHQVid'
const OPTIONS = new Map([
  [DRY_RUN, 'isDryRun'],
  [FORCE, 'isForced'],
  [PURGE, 'purges'],
  [REMOVE, 'removesOthers'],
])
const PARAMETERS = Object.values<Route>(ROUTES).flatMap(({ method, path, query }) =>
  query
    .filter((parameter) => OPTIONS.has(parameter))
    .map((parameter) => ({ method, path, name: parameter.name, option: OPTIONS.get(parameter) })),
)

describe.each(PARAMETERS)('$name of $method $path', ({ method, path, name, option = '' }) => {
  /** Returns the option that the cluster got, or the status if it was not called. */
  const outcomeOf = async (query: string): Promise<unknown> => {
    const command = vi.fn(async function* (..._: unknown[]) {})
    const commands = {
      peerDrain: command,
      peerRemoval: command,
      rebalance: command,
      restore: command,
      bulk: command,
      undo: command,
    }
    const { port } = await startServer(Object.assign(fakeApi(), commands))
    const { status } = await rawRequest(port, { method, path: `${path.replace(':peer', PEER)}?${query}` })
    const [call] = command.mock.calls
    return call === undefined ? status : (call.at(-1) as Record<string, unknown>)[option]
  }
  const nearMiss = name.toUpperCase().replace('-', '_')

  test.each([
    [`${name}=1`, true],
    [`${name}=True`, true],
    [`${nearMiss}=true`, true],
    [`${name}=False`, false],
    ['', false],
    [name, name === DRY_RUN.name ? 400 : false],
    [`${name}=maybe`, 400],
    [`${name}=false&${name}=true`, 400],
    [`${name}=false&${nearMiss}=true`, 400],
  ])('?%s gives %s', async (query, expected) => {
    expect(await outcomeOf(query)).toBe(expected)
  })
})
