import { buffer } from 'node:stream/consumers'
import { type AddOptions, errorText } from '@cluster/interface'
import { createClient, type RestClient, type UploadOptions } from '@cluster/rest-api/client'
import { eventually } from '@cluster/testkit'
import { blockOf, type Content, car, chunkOf, file, folder, labelsOf, sharded, texts } from './contents.ts'
import type { Peer } from './peer.ts'
import { type Blocks, damageOf, type Machine, storedBlocks } from './stored-blocks.ts'

/** Only catches hangs. */
export const TIMEOUT_MS = 150_000
/** Nine tenths of this many chunks exceed the first 8 MiB, by which the client recognizes an interrupted upload. */
export const RESUMABLE_CHUNKS = 40

const clients = new WeakMap<Peer, RestClient>()

export function clientOf(peer: Peer): RestClient {
  const client = clients.get(peer) ?? createClient({ host: peer.restUrl, timeoutMs: TIMEOUT_MS })
  clients.set(peer, client)
  return client
}

export interface Sending extends UploadOptions {
  readonly options?: Partial<AddOptions>
  /** The client stops after this share of the last file, until `until` resolves. If that rejects, it disconnects. */
  readonly pause?: { readonly at: number; until(): Promise<unknown> } | undefined
}

export interface Uploaded {
  readonly content: Content
  /** The last root. */
  readonly cid: string
}

export async function upload(peer: Peer, content: Content, sending: Sending = {}): Promise<Uploaded> {
  const { isIncremental = false, pause, signal, onProgress } = sending
  async function* bytesOf(data: Uint8Array, isLast: boolean): AsyncGenerator<Uint8Array> {
    if (pause === undefined || !isLast) return yield data
    const at = Math.floor(data.length * pause.at)
    yield data.subarray(0, at)
    await pause.until()
    yield data.subarray(at)
  }
  const files = content.files()
  const sources = files.map(({ name, data }, n) => ({ path: name, content: bytesOf(data, n === files.length - 1) }))
  const options = { name: content.name, ...content.options, ...sending.options }
  const outputs = await Array.fromAsync(clientOf(peer).add(sources, options, { isIncremental, signal, onProgress }))
  // A sharded add also reports its shards and its cluster DAG.
  const cid = outputs.findLast(({ name, cid }) => cid && (!options.shard || name === files[0]?.name))?.cid
  if (cid === undefined) throw new Error(`the add of ${content.name} has reported no root`)
  return { content, cid }
}

/** Downloads a root through a peer, and throws unless it has exactly the bytes that were added. */
export async function readBack(peer: Peer, { content, cid }: Uploaded): Promise<void> {
  const client = clientOf(peer)
  const { wrap, format } = content.options
  for (const { name, data } of content.files().filter((_, n) => (content.cids?.[n] ?? cid) === cid)) {
    const path = wrap ? `/ipfs/${cid}/${name}` : `/ipfs/${cid}`
    const read = await buffer(format === 'car' ? client.download(path, { format }) : client.cat(path))
    if (!read.equals(data)) throw new Error(`${path} differs from the upload: ${read.length} of ${data.length} bytes`)
  }
}

/** Runs the peer's garbage collection, and then Kubo's own. Throws if one fails. */
export async function collect({ peer, kubo }: Machine, { isForced = false } = {}): Promise<void> {
  const [result] = await clientOf(peer).repoGc({ local: true, isForced })
  const error = result?.error || result?.keys.find((key) => key.error)?.error
  if (error) throw new Error(`garbage collection on ${peer.name} failed: ${error}`)
  await kubo?.ipfs('repo', 'gc', '--silent')
}

/** A peer of any implementation that receives uploads. */
export interface Destination {
  readonly id: string
  blocks(): Promise<Blocks>
}

export const destinationOf = (machine: Machine): Destination => ({
  id: machine.peer.id,
  blocks: () => storedBlocks(machine),
})

export const onlyOn = ({ id }: Pick<Destination, 'id'>): Partial<AddOptions> => ({
  replicationFactorMin: 1,
  replicationFactorMax: 1,
  userAllocations: [id],
})

/** Resolves once each peer has the metrics of `count` peers, without which it would not allocate to them. */
export async function untilAllocatable(peers: readonly Peer[], count: number): Promise<void> {
  for (const { restUrl, setup } of peers)
    for (const name of ['ping', 'freespace', 'tag:group']) {
      const url = `${restUrl}/monitor/metrics/${name}`
      const metrics = async () => JSON.parse(await (await fetch(url, { headers: setup.headers ?? {} })).text())
      await eventually(async () => (await metrics()).length === count, { timeoutMs: 60_000, intervalMs: 200 })
    }
}

/** Resolves once a destination has the chunks with these labels. */
export async function untilStored(to: Destination, labels: readonly string[]): Promise<void> {
  const chunks = labels.map((label) => ({ label, cid: blockOf(chunkOf(label)).cid }))
  const check = async () => {
    const blocks = await to.blocks()
    for (const { label, cid } of chunks) if (!blocks.has(cid)) throw new Error(`the chunk ${label} has not arrived`)
  }
  await eventually(check, { timeoutMs: 120_000, intervalMs: 250 })
}

/** Starts an incremental upload, and disconnects once `isStored` resolves. */
export async function interrupt(via: Peer, to: Destination, content: Content, isStored: () => Promise<void>) {
  const stop = new AbortController()
  const pause = { at: 0.9, until: () => isStored().then(() => stop.abort()) }
  await upload(via, content, { options: onlyOn(to), isIncremental: true, pause, signal: stop.signal }).catch((err) => {
    if (!stop.signal.aborted) throw err
  })
}

/**
 * Sends every kind of upload through one peer to another. `collectAll` runs while the large ones are half stored and their
 * clients wait for it, beside the small ones, and at the end. Throws unless all succeed, and are then whole.
 */
export async function uploadEachKind(via: Machine, to: Destination, collectAll: () => Promise<unknown>) {
  const named = (kind: string) => `${kind} from ${via.peer.name} to ${to.id.slice(-6)}`
  const chunks = (kind: string, count = 12) => [named(kind), labelsOf(named(kind), count)] as const
  const first = (kind: string) => `${named(kind)}/0`
  const send = (content: Content, sending: Sending = {}) =>
    upload(via.peer, content, { options: onlyOn(to), ...sending }).catch((cause: unknown) => {
      throw new Error(`the upload "${content.name}" failed: ${errorText(cause)}`, { cause })
    })
  const resumed = file(...chunks('resumed', RESUMABLE_CHUNKS))
  await interrupt(via.peer, to, resumed, () => untilStored(to, [first('resumed')]))

  const here = destinationOf(via)
  const halfStored = Promise.all([
    untilStored(to, ['streamed', 'CAR', 'sharded', 'incremental'].map(first)),
    untilStored(here, [first('local')]),
  ])
  const collected = halfStored.then(collectAll).then(async () => {
    // Once the uploads go on, a lost block can show as any of several errors.
    const damage = damageOf(await to.blocks(), blockOf(chunkOf(first('streamed'))).cid)
    if (damage !== undefined) throw new Error(`the upload "${named('streamed')}" is running, but ${damage}`)
  })
  const pause = { at: 0.7, until: () => collected }
  const streamed = file(...chunks('streamed'))
  const [, local, ...others] = await Promise.all([
    collected,
    send(file(...chunks('local')), { pause, options: { ...onlyOn(here), local: true } }),
    send(streamed, { pause }),
    send(car(...chunks('CAR')), { pause }),
    send(sharded(...chunks('sharded'), 5), { pause }),
    send(file(...chunks('incremental')), { pause, isIncremental: true }),
    halfStored.then(() => send(texts(named('small'), 1))),
    halfStored.then(() => send(folder(named('folder'), 3))),
    collected.then(() => send(resumed, { isIncremental: true })),
  ])
  // Repeating an upload would restore its lost blocks.
  await assertWhole(to, others)
  const [, ...again] = await Promise.all([
    collectAll(),
    send(streamed, { isIncremental: true }),
    send(file(named('version'), labelsOf(named('streamed'), 13)), { isIncremental: true }),
  ])
  await collectAll()
  await assertWhole(here, [local])
  await assertWhole(to, [...others, ...again])
  return [local, ...others, ...again]
}

async function assertWhole(to: Destination, uploads: readonly Uploaded[]): Promise<void> {
  const blocks = await to.blocks()
  for (const { content, cid } of uploads) {
    const damage = damageOf(blocks, cid)
    if (damage !== undefined) throw new Error(`the upload "${content.name}" was acknowledged, but ${damage}`)
  }
}
