import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { UsageError } from '@cluster/cli'
import { bytesOf } from '@cluster/ipfs-connector'
import { publicUrl } from '@cluster/runtime/text'
import { CONFIG_FILE } from '../config/load.ts'
import { type JsonObject, valueAt } from '../config/walk.ts'
import { IDENTITY_FILE, initialIdentity, saveIdentity } from '../identity.ts'
import { lockPeer } from '../lock-peer.ts'
import { hasScheme, isEmbedded, merged, readOwn, writeOwn } from './config.ts'
import { type Follower, print } from './follower.ts'

export interface SetupFlags {
  readonly ipfs?: 'kubo' | 'embedded' | undefined
  readonly 'storage-max'?: string | undefined
  readonly gateway?: string | undefined
}

const KUBO_GATEWAY = '127.0.0.1:8080'

/** Writes a follower's identity and service.json. The template is not fetched until the follower runs. */
export async function initFollower(follower: Follower, url: string, flags: SetupFlags): Promise<void> {
  const { name, folder, env } = follower
  const own = withNode({ source: sourceFor(url, flags) }, flags)
  const identity = await initialIdentity(env)
  await whileLocked(follower, async () => {
    await saveIdentity(folder, identity)
    print(`Identity written to ${join(folder, IDENTITY_FILE)}.`)
    await writeOwn(follower, own)
  })
  print(`Configuration written to ${join(folder, CONFIG_FILE)}.`, `Cluster "${name}" follower peer initialized.`, '')
}

/** Saves `--ipfs` and `--storage-max` in the service.json of an existing follower. */
export async function saveNode(follower: Follower, flags: SetupFlags): Promise<void> {
  const own = await readOwn(follower)
  const next = withNode(own, flags)
  if (!isDeepStrictEqual(own, next)) await whileLocked(follower, () => writeOwn(follower, next))
}

export async function whileLocked(follower: Follower, action: () => Promise<void>): Promise<void> {
  const lock = await lockPeer(follower)
  try {
    await action()
  } finally {
    lock.release()
  }
}

function withNode(own: JsonObject, { ipfs, 'storage-max': storage_max }: SetupFlags): JsonObject {
  const wantsEmbedded = ipfs === undefined ? isEmbedded(own) : ipfs === 'embedded'
  if (!wantsEmbedded) {
    if (storage_max !== undefined)
      throw new UsageError(
        "--storage-max only limits the embedded node. Fix: add --ipfs embedded, or set Kubo's Datastore.StorageMax",
      )
    const { ipfs_connector: _, ...rest } = own
    return isEmbedded(own) ? rest : own
  }
  if (storage_max !== undefined && !bytesOf(storage_max))
    throw new UsageError(`--storage-max: "${storage_max}" is not a size. Fix: use a value such as 500MB, 10GB or 1TiB`)
  const embedded = valueAt(own, ['ipfs_connector', 'embedded']) ?? {}
  const ipfs_connector = merged({ embedded }, { embedded: storage_max === undefined ? {} : { storage_max } })
  return { ...own, ipfs_connector }
}

/** Returns the URL of a template. Anything but an HTTP URL is a DNSLink name. */
function sourceFor(url: string, { ipfs, gateway }: SetupFlags): string {
  const through = gateway || KUBO_GATEWAY
  const base = (hasScheme(through) ? through : `http://${through}`).replace(/\/$/, '')
  const source = hasScheme(url) ? url : `${base}/ipns/${url}`
  if (!URL.canParse(source) || (source !== url && /^[./]|:\/\//.test(url)))
    throw new UsageError(
      `"${publicUrl(url)}" is neither an HTTP URL nor a DNSLink name. Fix: pass the URL that the cluster's operator has published`,
    )
  if (source === url) return source
  if (ipfs === 'embedded' && !gateway)
    throw new UsageError(
      `the embedded node cannot resolve the DNSLink name ${url}. Fix: pass a URL that starts with https://, or set IPFS_GATEWAY to a gateway that you trust`,
    )
  print(
    `${url} will be assumed to be an DNSLink-powered address: /ipns/${url}.`,
    `It will be resolved using the local IPFS daemon's gateway (${publicUrl(through)}).`,
    'If this is not the case, specify the full url starting with http:// or https://.',
    '(You can override the gateway URL by setting IPFS_GATEWAY)',
    '',
  )
  return source
}
