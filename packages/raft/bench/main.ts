import { mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { roundTrip, syncsPerSecond } from './limits.ts'
import { heapBench, memoryGroupBench } from './memory-group.ts'
import { failoverBench, processGroupBench } from './process-group.ts'
import { count, ms } from './report.ts'
import { soleVoterBench } from './sole-voter.ts'
import { appendBench, restartBench } from './storage.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    /** The working directory, on the disk to be measured. */
    folder: { type: 'string', default: process.cwd() },
    seconds: { type: 'string', default: '2' },
    /** Size of the log for the restart benchmark. */
    megabytes: { type: 'string', default: '1024' },
    rounds: { type: 'string', default: '20' },
  },
})
const seconds = Number(values.seconds)
const folder = await mkdtemp(join(values.folder, 'bench-raft-'))
// Raft's timers are unref'd and an in-memory group has no sockets, so keep the process alive explicitly.
const alive = setInterval(() => undefined, 1_000)

const limit = syncsPerSecond(folder)
const trip = await roundTrip()
const benches: Record<string, [string, () => Promise<string>]> = {
  append: ['durable log writes', () => appendBench(folder, limit, seconds)],
  restart: ['reading and verifying the log', () => restartBench(folder, Number(values.megabytes))],
  memory: ['three nodes in one process, 300 B commands', () => memoryGroupBench(folder, limit, seconds)],
  libp2p: ['three processes, pnet+noise+yamux, 300 B commands', () => processGroupBench(folder, seconds)],
  heap: ['three nodes in one process, 5 million entries', () => heapBench(folder)],
  start: ['startup of a sole voter', () => soleVoterBench(folder, limit, Number(values.rounds))],
  failover: [
    'three processes, write unavailability after a leader failure',
    () => failoverBench(folder, trip, Number(values.rounds)),
  ],
}
try {
  console.log(
    `baseline: ${count(limit)} sequential 512 B appends with fdatasync per second; ` +
      `${ms(trip)} loopback round trip`,
  )
  for (const name of positionals.length > 0 ? positionals : Object.keys(benches)) {
    const [title, run] = benches[name] ?? [`no bench ${name}: ${Object.keys(benches).join(', ')}`, async () => '']
    console.log(`\n${title}\n${await run()}`)
  }
} finally {
  clearInterval(alive)
  await rm(folder, { recursive: true, force: true })
}
