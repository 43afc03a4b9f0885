import { renameSync, writeFileSync } from 'node:fs'
import { Session } from 'node:inspector/promises'
import { join } from 'node:path'
import { isMainThread } from 'node:worker_threads'

/**
 * Preloaded into a peer to profile its main thread. Each SIGUSR2 writes the profile since the previous one to
 * `$BENCH_PROFILES/PID.cpuprofile`, so that a profile covers one measurement instead of the life of the process.
 */
if (isMainThread) {
  const file = join(process.env.BENCH_PROFILES ?? '.', `${process.pid}.cpuprofile`)
  const session = new Session()
  session.connect()
  await session.post('Profiler.enable')
  await session.post('Profiler.start')
  process.on('SIGUSR2', async () => {
    const { profile } = await session.post('Profiler.stop')
    writeFileSync(`${file}.part`, JSON.stringify(profile))
    await session.post('Profiler.start')
    renameSync(`${file}.part`, file)
  })
}
