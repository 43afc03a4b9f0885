import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { SeededRandom } from '@cluster/testkit'
import type { LabPeer } from '../lab/cluster.ts'
import { provideFile } from '../lab/ipfs-network.ts'
import { changed, type Files, noise, writeChanges } from './files.ts'
import { type Machines, outputOf } from './machines.ts'

/** Content that the cluster has acknowledged. */
export interface Stored {
  readonly name: string
  readonly cid: string
  readonly files: Files
}

const KEPT_BACKUPS = 7
const KEPT_SITES = 3
const FACTORS = [[], ['--replication', '2'], ['--rmin', '2', '--rmax', '3']]

/** Runs the commands of the manual, each of which must succeed, and remembers what the cluster then owes. */
export class User {
  /** All versions, oldest first. */
  readonly #backups: Stored[] = []
  readonly #sites: Stored[] = []
  readonly #datasets = new Set<Stored>()
  #notes: Stored[] = []
  #removed: Stored | undefined
  #count = 0
  readonly #machines: Machines
  readonly #random: SeededRandom

  constructor(machines: Machines, random: SeededRandom) {
    this.#machines = machines
    this.#random = random
  }

  get kept(): readonly Stored[] {
    return [...this.#backups.slice(-KEPT_BACKUPS), ...this.#sites.slice(-KEPT_SITES), ...this.#datasets, ...this.#notes]
  }

  get backup(): Stored | undefined {
    return this.#backups.at(-1)
  }

  get site(): Stored | undefined {
    return this.#sites.at(-1)
  }

  /** docs/operations/nightly-backup.md */
  async backUp(): Promise<void> {
    const before = this.backup?.files ?? new Map()
    const files = changed(this.#random, before, this.#backups.at(-KEPT_BACKUPS - this.#random.int(1, 2))?.files)
    await writeChanges(join(this.#machines.home, 'Documents'), before, files)
    // The restored database can be half of the folder, and is gone the next day. Release 1.3.0 does not mind that.
    const peer = this.#anyPeer()
    const accept = this.#machines.isUpgraded(peer) ? ['--accept'] : []
    const cid = await this.#machines.ctl(peer, 'save', '--keep', `${KEPT_BACKUPS}`, ...accept, 'Documents')
    this.#backups.push({ name: 'Documents', cid, files })
  }

  /** docs/operations/website.md */
  async publish(): Promise<void> {
    const before = this.site?.files ?? new Map([['logo.png', noise(this.#random, 300_000)]])
    const files = new Map(before)
      .set('index.html', Buffer.from(`<h1>Post ${++this.#count}</h1>`))
      .set('app.js', noise(this.#random, 100_000))
    await writeChanges(join(this.#machines.home, 'site'), this.site?.files ?? new Map(), files)
    const [peer, args] = [this.#anyPeer(), ['publish', 'site', '--name', 'blog']]
    const result = await this.#machines.tryCtl(peer, args)
    outputOf(args, peer, result)
    this.#sites.push({ name: 'blog', cid: /"blog" is now (\w+)/.exec(result.stderr)?.[1] ?? result.stderr, files })
  }

  /** docs/operations/pins.md#pinning-changing-and-removing. The provider then deletes its copy. */
  async pinFromNetwork(): Promise<void> {
    const { stranger } = this.#machines
    const name = `dataset-${++this.#count}`
    const { cid, text } = await provideFile(stranger, noise(this.#random, 25_000).toString('hex'))
    await this.#ctl('pin', 'add', '--wait', '--name', name, ...this.#random.pick(FACTORS), cid)
    this.#datasets.add({ name, cid, files: new Map([['', Buffer.from(text)]]) })
    await stranger.ipfs('pin', 'rm', cid)
    await stranger.ipfs('repo', 'gc')
  }

  /** A removal by CID leaves the content unpinned, and one by name holds it. */
  async remove(by: 'cid' | 'name'): Promise<void> {
    const dataset = this.#random.pick([...this.#datasets])
    await this.#ctl('pin', 'rm', dataset[by])
    this.#datasets.delete(dataset)
    this.#removed = dataset
  }

  /** docs/operations/undo.md */
  async undo(): Promise<void> {
    if (this.#removed === undefined) throw new Error('nothing has been removed')
    await this.#ctl('undo', this.#removed.name)
    this.#datasets.add(this.#removed)
  }

  /** Adds one small file after another through `peer`, until `work` has ended. */
  async writeDuring(peer: LabPeer, work: Promise<void>): Promise<void> {
    let isDone = false
    const write = async () => {
      while (!isDone) {
        // The number of writes depends on timing, so they must not draw from the seed.
        const name = `note-${this.#notes.length}`
        await writeFile(join(this.#machines.home, name), name)
        const cid = await this.#machines.ctl(peer, 'add', '-Q', '--wait', '--name', name, name)
        this.#notes.push({ name, cid, files: new Map([['', Buffer.from(name)]]) })
      }
    }
    const results = await Promise.allSettled([write(), work.finally(() => (isDone = true))])
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }

  /** docs/operations/bulk.md */
  async removeNotes(): Promise<void> {
    const [peer, args] = [this.#anyPeer(), ['pin', 'rm', '-']]
    outputOf(args, peer, await this.#machines.tryCtl(peer, args, this.#notes.map(({ cid }) => `${cid}\n`).join('')))
    this.#notes = []
  }

  #anyPeer(): LabPeer {
    return this.#random.pick(this.#machines.running)
  }

  #ctl(...args: readonly string[]): Promise<string> {
    return this.#machines.ctl(this.#anyPeer(), ...args)
  }
}
