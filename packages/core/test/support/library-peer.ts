import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import { PinType, pinOf } from '@cluster/interface'
import { lacking } from '@cluster/peer-kit/harness'
import { systemClock, systemRandom } from '@cluster/runtime'
import { cidOf, FakeIpfs, freePort, MemoryLogger } from '@cluster/testkit'
import type { Libp2p } from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import { createLibp2p } from 'libp2p'
import { onTestFinished } from 'vitest'
import { createPeer, type PeerOptions, type RaftPeer } from '../../src/index.ts'
import { libp2pNetwork } from '../../src/node/libp2p-network.ts'

/** A peer as a library user starts it: `createPeer` with a folder and a plain libp2p node on loopback. */
export class LibraryPeer {
  readonly folder = mkdtempSync(join(tmpdir(), 'peer-'))
  readonly logger = new MemoryLogger()
  readonly ipfs: FakeIpfs
  readonly id: string
  readonly address: string
  options: Partial<PeerOptions> = { folder: this.folder }
  readonly #libp2p: Libp2p
  #abort = new AbortController()
  #starting: Promise<RaftPeer> | undefined
  #peer: RaftPeer | undefined

  private constructor(libp2p: Libp2p, listen: string) {
    this.#libp2p = libp2p
    this.id = libp2p.peerId.toString()
    this.address = `${listen}/p2p/${this.id}`
    this.ipfs = new FakeIpfs(this.id)
  }

  static async create(): Promise<LibraryPeer> {
    const listen = `/ip4/127.0.0.1/tcp/${await freePort()}`
    const libp2p = await createLibp2p({
      start: false,
      addresses: { listen: [listen] },
      transports: [tcp()],
      connectionEncrypters: [noise()],
      streamMuxers: [yamux()],
    })
    const peer = new LibraryPeer(libp2p, listen)
    onTestFinished(async () => {
      await peer.stop()
      peer.wipe()
    })
    return peer
  }

  /** Bootstraps a cluster of three peers. */
  static async three(): Promise<[LibraryPeer, LibraryPeer, LibraryPeer]> {
    const peers = await Promise.all([LibraryPeer.create(), LibraryPeer.create(), LibraryPeer.create()])
    const initPeerset = peers.map(({ address }) => address)
    for (const peer of peers) peer.options = { ...peer.options, initPeerset }
    await Promise.all(peers.map((peer) => peer.start()))
    return peers
  }

  get running(): RaftPeer {
    if (this.#peer === undefined) throw new Error(`${this.id} is not ready`)
    return this.#peer
  }

  get isReady(): boolean {
    return this.#peer !== undefined
  }

  get logged(): string {
    return this.logger.lines.map(({ text }) => text).join('\n')
  }

  async start(options: Partial<PeerOptions> = {}): Promise<RaftPeer> {
    this.#abort = new AbortController()
    const { ipfs, logger } = this
    const { signal } = this.#abort
    await this.#libp2p.start()
    this.#starting = createPeer({ ipfs, logger, signal, libp2p: this.#libp2p, ...this.options, ...options })
    this.#peer = await this.#starting
    return this.#peer
  }

  /** Starts the peer so that it tells the others the features of release 1.3.0. */
  async startAsOld(options: Partial<PeerOptions> = {}): Promise<RaftPeer> {
    await this.#libp2p.start()
    const platform = { clock: systemClock, random: systemRandom, logger: this.logger }
    const real = await libp2pNetwork({ libp2p: this.#libp2p, peerstore: join(this.folder, 'peerstore'), ...platform })
    const features = { 'Consensus.Features': async () => ['accounts', 'accounts-v2', 'site-takedowns', 'pull-blocks'] }
    const serve: typeof real.serve = (service) =>
      real.serve({ ...service, handlers: { ...service.handlers, ...features } })
    return this.start({ network: { ...real, serve }, ...options })
  }

  /** Starts the peer so that it lacks an RPC method, like an earlier release. */
  async startWithout(method: string): Promise<RaftPeer> {
    await this.#libp2p.start()
    const platform = { clock: systemClock, random: systemRandom, logger: this.logger }
    const real = await libp2pNetwork({ libp2p: this.#libp2p, peerstore: join(this.folder, 'peerstore'), ...platform })
    const serve: typeof real.serve = (service) =>
      real.serve({ ...service, handlers: { ...service.handlers, [method]: () => Promise.reject(lacking(method)) } })
    return this.start({ network: { ...real, serve } })
  }

  async stop(): Promise<void> {
    this.#abort.abort(new Error('stopped by the test'))
    // The caller of `start` gets the error of a failed start.
    const peer = await this.#starting?.catch(() => undefined)
    this.#starting = undefined
    this.#peer = undefined
    await peer?.stop()
    await this.#libp2p.stop()
  }

  /** Deletes the folder, or a path in it. */
  wipe(path = ''): void {
    rmSync(join(this.folder, path), { recursive: true, force: true })
  }

  async pin(name: string): Promise<void> {
    await this.running.cluster.pin(pinOf(cidOf(name), { name }))
  }

  /** The sorted names of the pins, including every acknowledged write. */
  async names(): Promise<readonly string[]> {
    const { cluster, consensus } = this.running
    await consensus.readBarrier()
    const pins = await Array.fromAsync(cluster.pins(PinType.data))
    return pins.flatMap((chunk) => chunk.map(({ name }) => name)).sort()
  }
}
