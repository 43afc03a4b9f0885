import { errorText } from '@cluster/interface'
import type { Fault } from './model.ts'
import { read, send } from './requests.ts'
import type { Site } from './site.ts'

export interface Explained extends Fault {
  /** Each node's view of the CID, and the result of verifying its blocks on disk. */
  readonly nodes: readonly string[]
}

export async function explain(fault: Fault, sites: readonly Site[]): Promise<Explained> {
  if (fault.cid === '') return { ...fault, nodes: [] }
  const nodes = await Promise.all(sites.map((site) => diagnose(site, fault.cid)))
  // Call /verify last, because it repairs the problems that it finds and would hide them from the other diagnostics.
  const { body } = await send('POST', `${sites[0]?.peer.restUrl}/verify/${fault.cid}`)
  return { ...fault, nodes: [...nodes.flat(), `verify: ${body.trim()}`] }
}

async function diagnose({ name, peer, kubo }: Site, cid: string): Promise<readonly string[]> {
  const results = [await ofPeer(peer, cid).catch(errorText)]
  for (const command of [`pin ls --names ${cid}`, `dag stat --offline --progress=false ${cid}`]) {
    const result = await kubo?.ipfs(...command.split(' ')).catch(errorText)
    if (result !== undefined) results.push(`ipfs ${command}: ${result.split('\n').at(1) ?? result}`)
  }
  return results.map((result) => `${name}: ${result}`)
}

async function ofPeer(peer: Site['peer'], cid: string): Promise<string> {
  const { pin, peers } = JSON.parse(await read(peer, `/pins/${cid}/explain`))
  const own = peers.find(({ peername }: { peername: string }) => peername === peer.name)
  return `${JSON.stringify({ allocations: pin?.allocations, ...own, peer: undefined, peername: undefined })}`
}

export const faultText = ({ cid, why, item, nodes }: Explained): string =>
  [`${cid} ${why}`, ...(item?.history ?? []), ...nodes].join('\n  ')
