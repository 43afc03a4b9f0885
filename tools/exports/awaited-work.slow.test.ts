import { execFile } from 'node:child_process'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'

/*
 * None of these programs holds a socket, so only the package's own timers can keep it alive. Those that stop nothing
 * also show that an idle component lets the process exit. They import the built packages, which load faster than
 * the sources.
 */

const RUNTIME = `import { callAll, pause, systemClock as clock, within, withinOrAbort } from '@cluster/runtime'
const never = () => new Promise(() => {})`

const REPLICAS = `import { CrdtStore, MerkleCrdt } from '@cluster/crdt'
import { ClassicLevel } from 'classic-level'
const open = (path) => CrdtStore.open(new ClassicLevel(path, { valueEncoding: 'view' }))
let isConnected = true
const merged = Promise.withResolvers()
const write = (key) => a.write([{ key, value: Buffer.from('done') }])
async function start(options, fetch) {
  const transport = { broadcast: async (message) => isConnected && b.receive(message), fetch }
  const onChange = (changes) => changes.some(({ key }) => key === '/key') && merged.resolve()
  return [new MerkleCrdt({ store: await open('a'), transport, ...options }), new MerkleCrdt({ store: await open('b'), transport, onChange })]
}`

const RAFT = `import { MemoryState, RaftNode } from '@cluster/raft'
const raft = new RaftNode({ stateMachine: new MemoryState(0, (total) => total + 1) }, { id: 'a' })
await raft.bootstrap({ servers: [{ id: 'a', suffrage: 'voter' }] })
await raft.start()
await raft.whenLeading()`

it.each([
  ['runtime', 'a pause', `${RUNTIME}\nawait pause(clock, 10)`],
  [
    'runtime',
    'a timeout',
    `${RUNTIME}
    await within(clock, 10, {}, never).catch(String)
    for await (const { error } of callAll(['peer'], never, { clock, limitMs: 10 })) String(error)
    const { promise, reject } = Promise.withResolvers()
    await withinOrAbort(clock, 10, { abort: reject }, 'no reply', () => promise).catch(String)`,
  ],
  [
    'crdt',
    'a link that is fetched again',
    `${REPLICAS}
    let attempts = 0
    const [a, b] = await start({}, (cid) => (++attempts === 2 ? Promise.reject(new Error('lost')) : a.block(cid)))
    isConnected = false
    await write('/key')
    await write('/last')
    isConnected = true
    a.announce()
    await merged.promise`,
  ],
  [
    'crdt',
    'an open batch',
    `${REPLICAS}
    const [a, b] = await start({ maxBatchSize: 10, maxBatchAgeMs: 100 }, (cid) => a.block(cid))
    await write('/key')
    await merged.promise`,
  ],
  [
    'raft',
    'calls that depend on ticks',
    `${RAFT}
    await raft.nextTick()
    await raft.waitApplied(100, { signal: AbortSignal.timeout(50) }).catch(String)
    await Promise.all(Array.from({ length: 100 }, () => raft.propose(Uint8Array.of(1))))
    await raft.propose(Uint8Array.of(1))`,
  ],
  [
    'raft',
    'no call that waits for a virtual clock',
    `import { MemoryState, RaftNode } from '@cluster/raft'
    const clock = { now: () => 0, monotonic: () => 0, schedule: () => ({ cancel() {} }) }
    const raft = new RaftNode({ stateMachine: new MemoryState(0, (total) => total), clock }, { id: 'a' })
    await raft.start()
    void raft.nextTick()`,
  ],
  [
    'bitswap',
    'a fetch without peers',
    `import { Bitswap, cidOfKey } from '@cluster/bitswap'
    import { silentLogger, systemClock } from '@cluster/runtime'
    import { createLibp2p } from 'libp2p'
    const node = await createLibp2p()
    const repo = { has: async () => false, get: async () => undefined }
    const bitswap = new Bitswap(node, { repo, clock: systemClock, logger: silentLogger })
    await bitswap.start()
    const fetched = bitswap.fetch(cidOfKey('EiAs8k26X7CjDiboOyrFueKeGxYeXB-nQl5zBDNik4uYJA'), AbortSignal.timeout(200))
    await Promise.all([node.stop(), fetched.catch(String)])`,
  ],
  [
    'core',
    'no task of a peer without `keepAlive`',
    `import { createPeer } from '@cluster/core'
    import { pinOf } from '@cluster/interface'
    import { ipfsHttpConfig, KuboConnector } from '@cluster/ipfs-connector'
    const ipfs = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: '/unix' + process.cwd() + '/absent' }) })
    const { cluster } = await createPeer({ ipfs, keepAlive: false })
    await cluster.pin(pinOf('bafkqabtimvwgy3yk'))`,
  ],
])('@cluster/%s keeps the process alive for %s, and no longer', async (name, _, program) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'awaited-work-'))
  // The imports resolve in the package, and the files go to the temporary directory.
  const code = `process.chdir(${JSON.stringify(folder.path)})\n${program}\nconsole.log('done')`
  const options = { cwd: join(import.meta.dirname, '../../packages', name), timeout: 120_000 }
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', code], options)
  expect(stdout).toBe('done\n')
})
