import { readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { runScript } from './script.ts'

const folder = fileURLToPath(new URL('./datadriven/', import.meta.url))

/**
 * Each script is a series of blocks: commands, a line of dashes, and the expected output. `vitest -u` updates the
 * output.
 */
test.each(readdirSync(folder).filter((name) => name.endsWith('.txt')))('%s', async (name) => {
  const script = readFileSync(folder + name, 'utf8')
  await expect(runScript(script)).toMatchFileSnapshot(folder + name)
})
