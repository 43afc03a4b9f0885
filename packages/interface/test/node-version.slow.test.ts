import { afterEach, beforeEach, expect, it, vi } from 'vitest'

beforeEach(() => void vi.resetModules())
afterEach(() => void vi.unstubAllGlobals())

it('fails on import if Node is too old', async () => {
  vi.stubGlobal('process', { versions: { node: '20.20.2' } })
  await expect(import('../src/node-version.ts')).rejects.toThrow('requires Node 24 or newer (found 20.20.2)')
})

it('loads in a browser', async () => {
  vi.stubGlobal('process', undefined)
  await expect(import('../src/node-version.ts')).resolves.toBeDefined()
})
