import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { run as runPeer } from '../examples/peer.ts'

const read = (file: string): Promise<string> => readFile(new URL(`../${file}`, import.meta.url), 'utf8')

/** Checks that the README contains the example and its output. */
async function expectShown(example: string, printed: readonly string[]): Promise<void> {
  const readme = await read('README.md')
  expect(readme).toContain((await read(`examples/${example}`)).trim())
  expect(readme).toContain(`\`\`\`text\n${printed.join('\n')}\n\`\`\``)
}

test("the README's peer example prints the documented output, also on a restart", async () => {
  const folder = await mkdtemp(join(tmpdir(), 'peer-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  for (const _ of ['first start', 'second start']) {
    const lines: string[] = []
    await runPeer(folder, (line) => lines.push(line))
    await expectShown('peer.ts', lines)
  }
})
