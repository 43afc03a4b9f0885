/** Prints the table of docs/internals/scaling.md#requests-that-ask-other-peers. Arguments: the cluster sizes. */
import { measureTraffic } from '../test/support/traffic.ts'

const sizes = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [3, 10, 30, 100]
const rows = new Map<string, string[]>()
for (const peers of sizes)
  for (const [name, { calls, bytes }] of Object.entries(await measureTraffic(peers)))
    rows.set(name, [...(rows.get(name) ?? []), `${calls} / ${(bytes / 1_000).toFixed(1)}`])
console.log(`| calls / kB | ${sizes.map((peers) => `${peers} peers`).join(' | ')} |`)
for (const [name, cells] of rows) console.log(`| ${name} | ${cells.join(' | ')} |`)
