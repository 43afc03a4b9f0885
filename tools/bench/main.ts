import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { isolatedNode } from '@cluster/testkit/go-cluster'
import { kuboProgram } from '@cluster/testkit/go-programs'
import '../test/offline.cjs'

/**
 * `pnpm bench [NAME] [ARGUMENTS]`. Without a name, prints the tables in docs/reference/performance.md. The other benchmarks report
 * their results relative to baselines measured in the same run.
 */
const BENCHES: Readonly<Record<string, readonly string[]>> = {
  compare: [
    'tests/e2e/bench/content.ts',
    'tests/e2e/bench/distance.ts',
    'tests/e2e/bench/backup.ts',
    'tests/e2e/bench/gateway.ts',
    'tests/e2e/bench/compare.ts',
    'tests/e2e/bench/starvation.ts',
  ],
  content: ['tests/e2e/bench/content.ts'],
  distance: ['tests/e2e/bench/distance.ts'],
  backup: ['tests/e2e/bench/backup.ts'],
  gateway: ['tests/e2e/bench/gateway.ts'],
  s3: ['tests/e2e/bench/s3.ts', 'tests/e2e/bench/s3-scale.ts'],
  starvation: ['tests/e2e/bench/starvation.ts'],
  latency: ['tests/e2e/bench/latency.ts'],
  health: ['tests/e2e/bench/health.ts'],
  history: ['tests/e2e/bench/history.ts'],
  accounts: ['tests/e2e/bench/accounts.ts', 'packages/core/bench/requests.ts'],
  scale: ['tests/e2e/bench/scale.ts'],
  crdt: ['tests/e2e/bench/crdt.ts'],
  large: ['tests/e2e/bench/large-state.ts'],
  fill: ['tests/e2e/bench/fill.ts'],
  blocks: ['packages/ipfs-connector/bench/blocks.ts'],
  raft: ['packages/raft/bench/main.ts'],
  pins: [
    'tests/e2e/bench/pinning.ts',
    'tests/e2e/bench/real-kubo.ts',
    'tests/e2e/bench/large-state.ts',
    'packages/core/bench/pin-state.ts',
    'packages/ipfs-connector/bench/pins.ts',
  ],
  api: ['packages/rest-api/bench/rest.ts', 'apps/ctl/bench/start.ts', 'tests/e2e/bench/api.ts'],
  ctl: ['apps/ctl/bench/start.ts'],
  msgpack: ['packages/msgpack/bench/codec.ts'],
}

const args = process.argv.slice(2)
const name = args[0]?.startsWith('-') === false ? args.shift() : 'compare'
const files = BENCHES[name ?? '']
if (files === undefined) {
  console.error(`unknown benchmark ${JSON.stringify(name)}: choose one of ${Object.keys(BENCHES).join(', ')}`)
  process.exit(2)
}
const isolated = isolatedNode()
// Kubo's build needs Go's registry, which the namespace cannot reach.
if (isolated && spawnSync('go', ['version']).status === 0) await kuboProgram()
const [node, ...prefix] = isolated ?? ([process.execPath] as const)
for (const file of files) {
  const path = join(import.meta.dirname, '../..', file)
  const { status } = spawnSync(node, [...prefix, '--conditions=@cluster/source', path, ...args], { stdio: 'inherit' })
  // Keep running the remaining benchmarks when one misses its target.
  if (status !== 0) process.exitCode = status ?? 1
}
