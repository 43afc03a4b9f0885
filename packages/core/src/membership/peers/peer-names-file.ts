import { join } from 'node:path'
import type { NamedPeer } from '@cluster/interface'
import { onDisk, readJson, writeDurably } from '@cluster/runtime/files'
import * as z from 'zod'
import type { PeerNameStore } from './peer-names.ts'

const content = z.object({
  peers: z.array(
    z.object({
      id: z.string(),
      peername: z.string().optional(),
      ipfsId: z.string().optional(),
      goneAt: z.number().optional(),
    }),
  ),
})

/** Stores the names in `peer-names.json`, in the data directory of the cluster whose peers they are. */
export function peerNamesFile(folder: string): PeerNameStore {
  const file = join(folder, 'peer-names.json')
  return {
    read: async () => (await readJson(file, content))?.peers ?? [],
    write: (peers) => onDisk(file, () => writeDurably(file, `${JSON.stringify({ peers })}\n`)),
  }
}

/** The peers that a stopped peer knew, from its data directory. Throws DATA_DAMAGED. */
export async function storedPeerNames(folder: string, { hasMembership = true } = {}): Promise<readonly NamedPeer[]> {
  const records = await peerNamesFile(folder).read()
  return records.map(({ id, peername, goneAt }) => ({ id, peername, isRemoved: hasMembership && goneAt !== undefined }))
}
