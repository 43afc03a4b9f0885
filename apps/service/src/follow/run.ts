import { ClusterError } from '@cluster/interface'
import { pause, systemClock } from '@cluster/runtime'
import type { Session } from '../commands/base-command.ts'
import { runDaemon } from '../daemon/run-daemon.ts'
import { during, rootCauseOf } from '../failure.ts'
import { runPeer } from '../peer/run-peer.ts'
import { configOf, loadFollowerConfig, readOwn, savedTemplate, sourceOf } from './config.ts'
import { type Follower, print } from './follower.ts'
import { kuboProblem } from './kubo.ts'

const IPFS_WAIT_MS = 120_000
const IPFS_POLL_MS = 1_000

/** Runs a follower until `stop` aborts. It is the daemon's peer, with another source of configuration. */
export async function runFollower(follower: Follower & Session, stop: AbortSignal, hangUp: EventTarget): Promise<void> {
  print(`Starting the IPFS Cluster follower peer for "${follower.name}".`, 'CTRL-C to stop it.')
  const session = { ...follower, loadConfig: () => loadFollowerConfig(follower, stop) }
  const flags = { bootstrap: undefined, leave: false, stats: false, tracing: false }
  try {
    await during('starting the follower', () => waitForKubo(follower, stop))
    await runDaemon({ ...flags, session, stop, hangUp, say: print }, runPeer)
  } catch (err) {
    if (rootCauseOf(err) !== stop.reason) throw err
  }
}

/** Before the first start, waits for Kubo, whose gateway may serve the template. Later starts need neither. */
async function waitForKubo(follower: Follower, stop: AbortSignal): Promise<void> {
  const own = await readOwn(follower)
  const source = sourceOf(own)
  const { ipfshttp } = configOf(follower, own).config.ipfs_connector
  if (ipfshttp === undefined || source === undefined || (await savedTemplate(follower, source))) return
  print('Checking if IPFS is online (will wait for 2 minutes)...')
  const address = ipfshttp.node_multiaddress
  const deadline = systemClock.monotonic() + IPFS_WAIT_MS
  for (let attempt = 0; (await kuboProblem(ipfshttp)) !== ''; attempt++) {
    if (systemClock.monotonic() > deadline)
      throw new ClusterError('IPFS_UNREACHABLE', { address, why: 'timed out waiting for IPFS to be available' })
    if (attempt % 10 === 0) print(`waiting for IPFS to become available on ${address}...`)
    if (attempt === 0) print('(To follow without an IPFS daemon, run again with --ipfs embedded)')
    await pause(systemClock, IPFS_POLL_MS, stop)
  }
}
