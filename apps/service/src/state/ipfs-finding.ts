import { checkRepository } from '@cluster/core'
import {
  type CidText,
  errorText,
  IpfsPinStatus,
  isAllocatedTo,
  isClusterError,
  type Logger,
  type Pin,
  PinType,
  type StateReader,
} from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import { modeOf } from '../config/consensus.ts'
import type { LoadedPeer } from '../daemon/load-peer.ts'
import { type Finding, failed, pass, warn } from '../doctor/finding.ts'
import { createIpfs } from '../peer/ipfs.ts'

/** Maximum number of CIDs listed in one line of the output. */
const LISTED_MAX = 5

/** Checks that IPFS has every pin that is allocated to this peer. */
export async function ipfsFinding(
  { config, identity }: LoadedPeer,
  state: StateReader,
  configFolder: string,
  logger: Logger,
): Promise<Finding> {
  const { connector } = await createIpfs(config, configFolder, { clock: systemClock, logger: logger.child('ipfshttp') })
  const isAllocatedHere = (pin: Pin) => pin.type !== PinType.meta && isAllocatedTo(pin, identity.id)
  try {
    const { isReplaced } = await checkRepository(connector, modeOf(config).folder)
    // Starting the node would create the new repository, or change its ID.
    if (isReplaced)
      return warn(
        'IPFS',
        'its repository is declared replaced',
        'start the peer, which fetches its pins from the others',
      )
    await connector.start()
    const held = new Set<CidText>()
    for await (const { cid } of connector.pinLs()) held.add(cid)
    const missing: CidText[] = []
    let count = 0
    for await (const pins of state.list()) {
      for (const pin of pins.filter(isAllocatedHere)) {
        count++
        if (held.has(pin.cid)) continue
        // Ask IPFS about this CID before reporting it as missing. The content may be pinned under another form of the
        // CID, or indirectly through another pin.
        const status = await connector.pinLsCid(pin)
        if (status === IpfsPinStatus.unpinned) missing.push(pin.cid)
      }
    }
    if (missing.length === 0) return pass('IPFS', `has all ${count} pins allocated to this peer`)
    const text = `lacks ${missing.length} of the ${count} pins allocated to this peer: ${listCids(missing)}`
    return warn('IPFS', text, 'start the peer, which pins them again; `ipfs-cluster-ctl status` shows the progress')
  } catch (err) {
    if (isClusterError(err, 'WRONG_REPOSITORY')) return failed('IPFS', err)
    return warn(
      'IPFS',
      `cannot compare the pinset with the pins in IPFS: ${errorText(err)}`,
      'start the IPFS daemon and run this command again',
    )
  } finally {
    await connector.stop()
  }
}

export const listCids = (cids: readonly CidText[]): string =>
  `${cids.slice(0, LISTED_MAX).join(', ')}${cids.length > LISTED_MAX ? ' and more' : ''}`
