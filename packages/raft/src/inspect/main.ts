import { once } from 'node:events'
import { parseArgs } from 'node:util'
import { errorText } from '@cluster/interface'
import { nodeFileSystem } from '../storage/file-system.ts'
import { inspect } from './inspect.ts'

const USAGE = `raft inspect DIR

Prints the on-disk state of a @cluster/raft node: log segments with entries, terms and votes, snapshots, and corruption.
Read-only. Stop the node first. Exits with status 1 if the node would fail to start from these files.
`

/** Returns the exit status. */
async function main(args: readonly string[]): Promise<number> {
  const { positionals } = parseArgs({ args: [...args], allowPositionals: true })
  const [command, folder] = positionals
  if (command !== 'inspect' || folder === undefined) {
    process.stderr.write(USAGE)
    return 2
  }
  let status = 0
  for await (const { text, isDamage } of inspect(nodeFileSystem, folder)) {
    if (isDamage) status = 1
    if (!process.stdout.write(`${text}\n`)) await once(process.stdout, 'drain')
  }
  return status
}

try {
  process.exitCode = await main(process.argv.slice(2))
} catch (err) {
  process.stderr.write(`raft: ${errorText(err)}\n`)
  process.exitCode = 2
}
