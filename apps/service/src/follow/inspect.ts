import { once } from 'node:events'
import { CrdtState } from '@cluster/consensus-crdt'
import { ClusterError, errorText, escapeControls, STATUS_NAMES } from '@cluster/interface'
import { isTransportError, RestError } from '@cluster/rest-api/client'
import { systemClock } from '@cluster/runtime'
import { publicUrl } from '@cluster/runtime/text'
import { modeOf } from '../config/consensus.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { during } from '../failure.ts'
import { clientOf } from '../status/own-client.ts'
import { configOf, fetchTemplate, followedConfig, readOwn, sourceOf } from './config.ts'
import { type Follower, print } from './follower.ts'
import { whileLocked } from './init.ts'
import { kuboProblem } from './kubo.ts'

export async function printInfo(follower: Follower): Promise<void> {
  const own = await readOwn(follower)
  const { config } = configOf(follower, own)
  const { ipfshttp } = config.ipfs_connector
  const source = sourceOf(own)
  const describe = async (from: string) => {
    const url = publicUrl(from)
    try {
      followedConfig(follower, own, (await fetchTemplate(from)).part, url)
      return `Available (${url})`
    } catch (err) {
      process.stderr.write(`${oneLine(errorText(err))}\n`)
      return `failed retrieving configuration source (${url})`
    }
  }
  const [template, peer, kubo] = await Promise.all([
    source === undefined ? 'none' : describe(source),
    // A peer that does not answer is reported as offline.
    clientOf(config, follower)
      .then(({ client }) => client.id())
      .catch(() => undefined),
    ipfshttp && kuboProblem(ipfshttp),
  ])
  print(
    `Information about follower peer for Cluster "${follower.name}":`,
    '',
    `Config folder: ${follower.folder}`,
    `Config source URL: ${template}`,
    `Cluster Peer online: ${peer !== undefined}`,
    `IPFS peer online: ${(kubo ?? peer?.ipfs.error) === ''}`,
  )
}

/** Lists the pins: from the running peer, or else from its folder. */
export async function printPins(follower: Follower): Promise<void> {
  const { config } = configOf(follower, await readOwn(follower))
  const { client } = await clientOf(config, follower, 0)
  let hasAnswered = false
  try {
    for await (const { cid, name, peerMap } of client.statusAll(0, { local: true })) {
      hasAnswered = true
      for (const { status, error } of peerMap.values())
        await printPin(STATUS_NAMES[status], cid, error === '' ? name : `${name} (${error})`)
    }
  } catch (err) {
    if (!(err instanceof RestError)) throw err
    if (hasAnswered || !isTransportError(err))
      throw new ClusterError('RPC_FAILED', { why: `the peer is running, but cannot list its pins: ${err.message}` })
    await whileLocked(follower, () => during('obtaining the pinset', () => printStoredPins(config, follower)))
  }
}

async function printStoredPins(config: ServiceConfig, { logger }: Follower): Promise<void> {
  const { name: mode, folder } = modeOf(config)
  if (mode !== 'crdt' || !(await folder.hasContent())) return
  const state = await CrdtState.open({ folder, clock: systemClock, logger })
  try {
    for await (const pins of state.pinset.list()) for (const { cid, name } of pins) await printPin('offline', cid, name)
  } finally {
    await state.close()
  }
}

/** Names and errors come from strangers, and must neither control the terminal nor pass for further pins. */
const oneLine = (text: string): string => escapeControls(text).replaceAll('\n', '\\n')

async function printPin(status: string, cid: string, text: string): Promise<void> {
  if (!process.stdout.write(`${status.padEnd(20)} ${cid} ${oneLine(text)}\n`)) await once(process.stdout, 'drain')
}
