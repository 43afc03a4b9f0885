// Records the CIDs that Kubo gives to the files of `LARGE_FILES`, as far as zeros.json lacks them. All take ten minutes.
// Usage: node --conditions=@cluster/source packages/exporter/test/golden/record.ts
import { readFile, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Kubo } from '@cluster/testkit'
import { flagsOf, LARGE_FILES } from '../variants.ts'

const GOLDEN = join(import.meta.dirname, 'zeros.json')
const cids: Record<string, string> = JSON.parse(await readFile(GOLDEN, 'utf8'))

await using kubo = await Kubo.start()
// Without the daemon, the zeros do not go through its API.
await kubo.kill('SIGTERM')
const zeros = join(kubo.folder, 'zeros')
await writeFile(zeros, '')
for (const { name, variant, size } of LARGE_FILES) {
  await truncate(zeros, size)
  cids[name] ??= await kubo.ipfs('add', '--only-hash', '-Q', ...flagsOf(variant), zeros)
  await writeFile(GOLDEN, `${JSON.stringify(cids, null, 2)}\n`)
}
