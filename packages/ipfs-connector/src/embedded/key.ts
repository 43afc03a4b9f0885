import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterError, errorText } from '@cluster/interface'
import { fromDisk, makeFolder, onDisk, writeDurably } from '@cluster/runtime/files'
import { generateKeyPair, privateKeyFromProtobuf, privateKeyToProtobuf } from '@libp2p/crypto/keys'
import type { PrivateKey } from '@libp2p/interface'

/** Loads the node's private key, generating it on first start. Throws DISK_FAILED, DATA_DAMAGED. */
export const loadKey = async (folder: string): Promise<PrivateKey> => {
  const file = join(folder, 'key')
  const stored = await fromDisk(file, () =>
    readFile(file).catch((err) => {
      if (err?.code === 'ENOENT') return undefined
      throw err
    }),
  )
  if (stored === undefined) return await createKey(folder, file)
  try {
    return privateKeyFromProtobuf(Uint8Array.from(stored))
  } catch (cause) {
    const fix = 'restore that file from a backup, or delete it to give the IPFS node a new ID. Its blocks are kept'
    throw new ClusterError('DATA_DAMAGED', { file, offset: 0, why: errorText(cause) }, { cause, fix })
  }
}

const createKey = async (folder: string, file: string): Promise<PrivateKey> => {
  const key = await generateKeyPair('Ed25519')
  await onDisk(file, async () => {
    await makeFolder(folder)
    await writeDurably(file, privateKeyToProtobuf(key))
  })
  return key
}
