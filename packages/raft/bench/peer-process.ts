import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { generateKeyPair, privateKeyToProtobuf } from '@libp2p/crypto/keys'
import type { Load } from './load.ts'

export interface PeerSetup {
  /** The private key, in hex. */
  readonly key: string
  readonly port: number
  readonly folder: string
  readonly members: readonly { readonly id: string; readonly port: number }[]
}

export type Order =
  | { readonly type: 'load'; readonly proposers: number; readonly seconds: number }
  | { readonly type: 'write' }
  | { readonly type: 'stop' }

export type Report =
  | { readonly type: 'leader'; readonly isLeader: boolean; readonly leader: string | undefined }
  | { readonly type: 'load'; readonly load: Load }
  /** Milliseconds since the epoch. */
  | { readonly type: 'accepted'; readonly at: number }

/** A node in a child process. */
export class PeerProcess {
  readonly id: string
  readonly #setup: PeerSetup
  #child: ChildProcess | undefined
  /** The number of commands that this node has acknowledged, over all its starts. */
  acknowledged = 0
  isLeader = false
  leader: string | undefined
  onReport: (report: Report) => void = () => undefined

  constructor(id: string, setup: PeerSetup) {
    this.id = id
    this.#setup = setup
  }

  start(): void {
    const path = fileURLToPath(new URL('./peer.ts', import.meta.url))
    this.#child = fork(path, [JSON.stringify(this.#setup)], { execArgv: ['--conditions=@cluster/source'] })
    this.#child.on('message', (report: Report) => {
      if (report.type === 'leader') {
        this.isLeader = report.isLeader
        this.leader = report.leader
      }
      if (report.type === 'load') this.acknowledged += report.load.acknowledged
      if (report.type === 'accepted') this.acknowledged++
      this.onReport(report)
    })
    this.#child.on('exit', () => {
      this.isLeader = false
      this.leader = undefined
    })
  }

  order(order: Order): void {
    this.#child?.send(order)
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT' | 'SIGKILL'): void {
    this.#child?.kill(signal)
  }

  async ended(): Promise<void> {
    const child = this.#child
    if (child && child.exitCode === null && child.signalCode === null) await once(child, 'exit')
  }

  load(proposers: number, seconds: number): Promise<Load> {
    return new Promise((resolve) => {
      this.onReport = (report) => report.type === 'load' && resolve(report.load)
      this.order({ type: 'load', proposers, seconds })
    })
  }
}

/** Creates `count` unstarted peers that know each other's addresses. */
export async function createPeers(folder: string, count: number): Promise<readonly PeerProcess[]> {
  const members = await Promise.all(
    Array.from({ length: count }, async () => {
      const key = await generateKeyPair('Ed25519')
      return {
        id: key.publicKey.toString(),
        key: Buffer.from(privateKeyToProtobuf(key)).toString('hex'),
        port: await freePort(),
      }
    }),
  )
  return members.map(({ id, key, port }) => new PeerProcess(id, { key, port, folder: join(folder, id), members }))
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = server.address()
  server.close()
  await once(server, 'close')
  if (address === null || typeof address === 'string') throw new Error('no port')
  return address.port
}

/** Waits for a leader that all other peers follow. */
export async function untilLed(peers: readonly PeerProcess[]): Promise<PeerProcess> {
  for (;;) {
    const leader = peers.find(({ isLeader }) => isLeader)
    if (leader && peers.every((peer) => peer.leader === leader.id)) return leader
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
}
