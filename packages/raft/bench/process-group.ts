import { mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { syncsPerSecond } from './limits.ts'
import { COMMAND, LOAD_HEAD, loadRow, PROPOSERS } from './load.ts'
import { createPeers, type PeerProcess, untilLed } from './peer-process.ts'
import { checkLogs } from './read-log.ts'
import { count, ms, quantile, table } from './report.ts'

async function withPeers<T>(folder: string, use: (peers: readonly PeerProcess[]) => Promise<T>): Promise<T> {
  const own = await mkdtemp(join(folder, 'group-'))
  const peers = await createPeers(own, 3)
  try {
    for (const peer of peers) peer.start()
    const result = await use(peers).finally(async () => {
      for (const peer of peers) peer.signal('SIGKILL')
      for (const peer of peers) await peer.ended()
    })
    const acknowledged = peers.reduce((sum, peer) => sum + peer.acknowledged, 0)
    await checkLogs(
      own,
      peers.map(({ id }) => id),
      COMMAND,
      acknowledged,
    )
    return result
  } finally {
    await rm(own, { recursive: true, force: true })
  }
}

/**
 * Three processes over libp2p: TCP, a private network, noise and yamux. The baseline is remeasured for each row, since
 * the speed of a shared machine can double within a minute.
 */
export const processGroupBench = (folder: string, seconds: number): Promise<string> =>
  withPeers(folder, async (peers) => {
    const leader = await untilLed(peers)
    const rows = [[...LOAD_HEAD, 'limit']]
    // Warm up the JIT.
    await leader.load(1, seconds)
    for (const proposers of PROPOSERS) {
      const limit = syncsPerSecond(folder)
      rows.push([...loadRow(await leader.load(proposers, seconds), limit), count(limit)])
    }
    return table(rows)
  })

type KillSignal = 'kill -9' | 'SIGSTOP' | 'planned stop'

/**
 * Measures how long writes are unavailable after each kind of leader failure. `trip` is the loopback round trip in
 * milliseconds.
 */
export const failoverBench = (folder: string, trip: number, rounds: number): Promise<string> =>
  withPeers(folder, async (peers) => {
    const rows = [['signal to leader', 'median', 'worst', 'median in round trips']]
    for (const killSignal of ['kill -9', 'SIGSTOP', 'planned stop'] as const) {
      const gaps: number[] = []
      for (let round = 0; round < rounds; round++) gaps.push(await gapAfter(peers, killSignal))
      gaps.sort((a, b) => a - b)
      const median = quantile(gaps, 0.5)
      rows.push([killSignal, ms(median), ms(gaps.at(-1) ?? Number.NaN), count(median / trip)])
    }
    return table(rows)
  })

async function gapAfter(peers: readonly PeerProcess[], killSignal: KillSignal): Promise<number> {
  const leader = await untilLed(peers)
  for (const peer of peers) peer.order({ type: 'write' })
  const others = peers.filter((peer) => peer !== leader)
  // Make sure that writes are being accepted when the signal is sent.
  let lastBefore = 0
  await new Promise<void>((resolve) => {
    leader.onReport = (report) => {
      if (report.type !== 'accepted') return
      lastBefore = report.at
      resolve()
    }
  })
  await new Promise((resolve) => setTimeout(resolve, 500))
  const next = new Promise<number>((resolve) => {
    for (const other of others) other.onReport = (report) => report.type === 'accepted' && resolve(report.at)
  })
  if (killSignal === 'kill -9') leader.signal('SIGKILL')
  else if (killSignal === 'SIGSTOP') leader.signal('SIGSTOP')
  else leader.order({ type: 'stop' })
  const accepted = await next
  if (killSignal === 'SIGSTOP') leader.signal('SIGKILL')
  await leader.ended()
  leader.start()
  return accepted - lastBefore
}
