import { type AccountView, isClusterError, SCOPES } from '@cluster/interface'
import { missingScope, OPERATIONS } from '@cluster/interface/api'
import { expect, it } from 'vitest'
import { startService } from './support/service.ts'

/** Calls a method without arguments, and returns the scope that it misses. */
async function missedBy(view: AccountView, name: string): Promise<string | undefined> {
  const method = name.split('.').reduce((owner, key) => Object(owner)[key], view as unknown) as () => unknown
  try {
    const result = Object(await method())
    if (Symbol.asyncIterator in result) await result[Symbol.asyncIterator]().next()
    return undefined
  } catch (err) {
    if (isClusterError(err, 'SCOPE_MISSING')) return err.data.scope
    throw err
  }
}

it('a view without scopes refuses each operation that declares one', async () => {
  const view = (await startService()).cluster.viewOf('admin', [])
  const guarded = [...OPERATIONS].filter(([, { access }]) => missingScope(access, []) !== undefined)
  expect(guarded.length).toBeGreaterThan(70)
  for (const [name, { access }] of guarded) expect(await missedBy(view, name), name).toBe(missingScope(access, []))
})

it('not even an administrator reaches the whole cluster through a view', async () => {
  const view = (await startService()).cluster.viewOf('admin', SCOPES)
  for (const [name, { access }] of OPERATIONS)
    if (access === 'admin' || access === 'open') expect(await missedBy(view, name), name).toBe('admin')
})
