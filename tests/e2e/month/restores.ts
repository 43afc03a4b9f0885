/** The ways in which stored content comes back. Each compares all bytes. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createReadStream } from 'node:fs'
import { mkdtempDisposable } from 'node:fs/promises'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { errorText } from '@cluster/interface'
import type { LabPeer } from '../lab/cluster.ts'
import { differenceFromImage } from './disk-image.ts'
import { differenceOf } from './files.ts'
import { INCOMPLETE_CODE, type Machines, outputOf } from './machines.ts'
import { open, together } from './requests.ts'
import type { Pinned, Stored, StoredImage, User } from './user.ts'

const PIECE_BYTES = 1 << 20

async function assertSame(peer: LabPeer, copy: string, stored: Stored | StoredImage): Promise<void> {
  const difference = await ('image' in stored
    ? differenceFromImage(createReadStream(copy, { highWaterMark: PIECE_BYTES }), stored.image)
    : differenceOf(copy, stored.files))
  if (difference !== undefined)
    throw new Error(`${stored.name} (${stored.cid}) reads back wrong from ${peer.name}: ${difference}`)
}

/** Runs `get` as the owner. The newest version of a name can be had by that name. */
export async function restoreWithCtl(
  machines: Machines,
  peer: LabPeer,
  stored: Stored | StoredImage,
  { by, home = machines.home }: { readonly by: 'name' | 'cid'; readonly home?: string },
): Promise<void> {
  await using folder = await mkdtempDisposable(join(home, 'copy-'))
  const args = ['get', stored[by], '-o', join(folder.path, 'copy')]
  const isIncomplete = by === 'name' && 'isComplete' in stored && !stored.isComplete
  outputOf(
    args,
    peer,
    await machines.tryCtl(peer, args, { as: stored.owner, home }),
    isIncomplete ? INCOMPLETE_CODE : 0,
  )
  await assertSame(peer, join(folder.path, 'copy'), stored)
}

/** Unpacks the archive that `get` would download, at a fraction of the CPU time of its start. */
export async function restoreWithTar(machines: Machines, peer: LabPeer, stored: Stored): Promise<void> {
  await using folder = await mkdtempDisposable(join(machines.home, 'copy-'))
  const path = `/content/ipfs/${stored.cid}?format=tar`
  const response = await open({ port: machines.portsOf(peer).rest, path, headers: machines.headersOf(stored.owner) })
  const failure = (why: unknown) => new Error(`${stored.name} (${stored.cid}) cannot be read from ${peer.name}: ${why}`)
  if (response.statusCode !== 200) throw failure(await response.toArray())
  const tar = spawn('tar', ['-x', '--touch', '--ignore-zeros', '-C', folder.path], {
    stdio: ['pipe', 'ignore', 'inherit'],
  })
  await together(pipeline(response, tar.stdin), once(tar, 'close')).catch((err) =>
    Promise.reject(failure(errorText(err))),
  )
  if (tar.exitCode !== 0) throw failure(`tar exited with ${tar.exitCode}`)
  await assertSame(peer, join(folder.path, stored.cid), stored)
}

/** This release reads even a malformed root, so Kubo has to decode it too. */
export async function restoreImage(machines: Machines, peer: LabPeer, stored: StoredImage): Promise<void> {
  const { own } = machines.neighbours
  await own.connect(await machines.swarmAddresses())
  const size = await own
    .call(`files/stat?arg=/ipfs/${stored.cid}`)
    .then((stat) => JSON.parse(`${stat}`).Size, errorText)
  await own.call(`block/rm?arg=${stored.cid}`)
  if (size !== stored.image.size)
    throw new Error(
      `malformed root: ${stored.name} (${stored.cid}) has ${stored.image.size} bytes, but Kubo reads: ${size}`,
    )
  await restoreWithCtl(machines, peer, stored, { by: 'name' })
}

/** A machine without a cache, a context or a list of CIDs finds and restores everything through one peer. */
export async function restoreOnFreshClient(machines: Machines, peer: LabPeer, user: User): Promise<void> {
  await using folder = await mkdtempDisposable(`${machines.home}-fresh-`)
  const home = folder.path
  const left = new Set([...user.kept, user.image])
  const restore = async (as: Stored['owner']) => {
    const ctl = async (...args: string[]) => outputOf(args, peer, await machines.tryCtl(peer, args, { as, home }))
    const pins = (await ctl('pin', 'ls', '--json')).split(/^(?=\{)/m).map((text): Pinned => JSON.parse(text))
    for (const [name, listed] of Map.groupBy(pins, ({ name }) => name)) {
      // The administrator also sees the pins of accounts, and the record of the site.
      const versions = [...left].filter((stored) => stored.owner === as && stored.name === name).reverse()
      if (versions.length === 0) continue
      const cids =
        listed.length > 1 ? (await ctl('pin', 'versions', '--quiet', name)).split('\n') : listed.map(({ cid }) => cid)
      if (`${cids}` !== `${versions.map(({ cid }) => cid)}`)
        throw new Error(`a fresh client finds other versions of ${name}: ${cids}`)
      for (const [index, stored] of versions.entries()) {
        await restoreWithCtl(machines, peer, stored, { by: index === 0 ? 'name' : 'cid', home })
        left.delete(stored)
      }
    }
  }
  await together(...[...new Set([...left].map(({ owner }) => owner))].map(restore))
  if (left.size > 0) throw new Error(`a fresh client does not find ${[...left].map(({ name }) => name).join(', ')}`)
  if (user.restic === undefined) throw new Error('restic has never run')
  await user.restic.restoreAll(home, peer)
}
