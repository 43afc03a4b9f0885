import { afterEach, beforeEach, expect, it, vi } from 'vitest'

beforeEach(() => void vi.resetModules())
afterEach(() => void vi.unstubAllGlobals())

it.each(['20.20.2', '24.21.0'])('fails on import in Node %s', async (node) => {
  vi.stubGlobal('process', { versions: { node } })
  await expect(import('../src/node-version.ts')).rejects.toThrow(`requires Node 26 or newer (found ${node})`)
})

it.each(['26.0.0', '27.1.0'])('loads in Node %s', async (node) => {
  vi.stubGlobal('process', { versions: { node } })
  await expect(import('../src/node-version.ts')).resolves.toBeDefined()
})

it('loads in a browser', async () => {
  vi.stubGlobal('process', undefined)
  await expect(import('../src/node-version.ts')).resolves.toBeDefined()
})
