import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { SeededRandom } from '@cluster/testkit'
import type { LabPeer } from '../lab/cluster.ts'
import { provideFile } from '../lab/ipfs-network.ts'
import { keyIn, type S3Key } from '../src/s3-cluster.ts'
import { changedImage, type DiskImage, newImage, writeImage } from './disk-image.ts'
import { changed, DISK, type Files, noise, writeChanges } from './files.ts'
import { INCOMPLETE_CODE, type Login, type Machines, OTHER, OWNER, outputOf } from './machines.ts'
import { together } from './requests.ts'
import { Restic } from './restic.ts'
import { type Dated, retained } from './retention.ts'

/** Content that the cluster has acknowledged. */
export interface Pinned {
  readonly name: string
  readonly cid: string
}

export interface Stored extends Pinned {
  readonly owner: Login
  readonly files: Files
}

export interface StoredImage extends Pinned {
  readonly owner: Login
  readonly image: DiskImage
}

export interface Night {
  readonly isUnmounted: boolean
  /** The value of `--every`. */
  readonly every: '1d' | '0'
}

const IMAGE = 'disk.img'
/** A version that is this old has just been displaced, unless the calendar keeps it. */
const DISPLACED_AGE = 8
const KEPT_SITES = 3
const FACTORS = [[], ['--replication', '2'], ['--rmin', '2', '--rmax', '3']]

function known<T>(value: T | undefined, what: string): T {
  if (value === undefined) throw new Error(`there is no ${what} yet`)
  return value
}

/**
 * Runs the commands of the manual, each of which must succeed, and remembers what the cluster then owes. The backups
 * belong to an account, and all else to the operator.
 */
export class User {
  restic: Restic | undefined
  /** The S3 key of the other account. */
  otherKey: S3Key | undefined
  /** What the folder had at each run of `save`, with its disk. */
  readonly #folders: Files[] = []
  /** The versions that are to be kept, oldest first. */
  #backups: readonly (Stored & Dated)[] = []
  readonly #sites: Stored[] = []
  readonly #datasets = new Set<Stored>()
  #notes: Stored[] = []
  #flyer: Stored | undefined
  #image: StoredImage | undefined
  #removed: Stored | undefined
  #count = 0
  readonly #machines: Machines
  readonly #random: SeededRandom

  constructor(machines: Machines, random: SeededRandom) {
    this.#machines = machines
    this.#random = random
  }

  /** All but the disk image and the objects. */
  get kept(): readonly Stored[] {
    const flyers = this.#flyer ? [this.#flyer] : []
    return [...this.#backups, ...this.#sites.slice(-KEPT_SITES), ...this.#datasets, ...this.#notes, ...flyers]
  }

  get pinned(): readonly Pinned[] {
    const objects = [...(this.restic?.objects ?? [])].map(([name, { cid }]) => ({ name, cid }))
    return [...this.kept, ...(this.#image ? [this.#image] : []), ...objects]
  }

  get backup(): Stored {
    return known(this.#backups.at(-1), 'backup')
  }

  get image(): StoredImage {
    return known(this.#image, 'disk image')
  }

  get flyer(): Stored {
    return known(this.#flyer, 'flyer')
  }

  get site(): Stored | undefined {
    return this.#sites.at(-1)
  }

  /** docs/operations/s3.md */
  async startRestic(resources: AsyncDisposableStack): Promise<void> {
    this.restic = await Restic.create(this.#machines, new SeededRandom(this.#random.int(0, 2 ** 31)), resources)
    this.otherKey = keyIn(await this.#ctl('tokens', 'create', OTHER, '--s3'))
  }

  /** Both nightly jobs start at the same time. */
  async backUpAtNight({ isUnmounted, every }: Night): Promise<void> {
    const { laptop } = this.#machines
    const all = await this.#work()
    const files = isUnmounted ? new Map([...all].filter(([path]) => !path.startsWith(`${DISK}/`))) : all
    if (isUnmounted) await laptop.unmount()
    const save = this.#save(files, !isUnmounted, ['--every', every])
    await together(save, ...(this.restic ? [this.restic.backUp(files)] : []))
    if (isUnmounted) await laptop.mount()
  }

  async backUpByDay(): Promise<void> {
    await this.#save(await this.#work(), true, [])
  }

  async #work(): Promise<Files> {
    const { laptop, documents } = this.#machines
    const before = this.#folders.at(-1) ?? new Map()
    const files = changed(this.#random, before, this.#folders.at(-DISPLACED_AGE - this.#random.int(0, 1)))
    await writeChanges(laptop.pathOf(documents), before, files)
    this.#folders.push(files)
    return files
  }

  /** docs/operations/nightly-backup.md */
  async #save(files: Files, isComplete: boolean, flags: readonly string[]): Promise<void> {
    const { documents, nowMs } = this.#machines
    const [peer, args] = [this.#anyPeer(), ['save', ...flags, documents]]
    const result = await this.#machines.tryCtl(peer, args, { as: OWNER })
    const cid = outputOf(args, peer, result, isComplete ? 0 : INCOMPLETE_CODE)
    if (!isComplete && !result.stderr.includes(`mounted at "${DISK}"`))
      throw new Error(`save does not name the unmounted disk: ${result.stderr}`)
    const date = new Date(new Date(nowMs).setUTCHours(0, 0, 0, 0))
    this.#backups = retained([...this.#backups, { name: 'Documents', owner: OWNER, cid, files, date, isComplete }])
  }

  /** Saves the disk image, of which only the last version is kept. */
  async saveImage(state: 'new' | 'changed'): Promise<void> {
    const path = join(this.#machines.home, IMAGE)
    const image = state === 'new' ? newImage(this.#random) : changedImage(this.#random, this.image.image)
    await writeImage(path, image)
    const [peer, args] = [this.#anyPeer(), ['save', '--keep', '1', path]]
    const cid = outputOf(args, peer, await this.#machines.tryCtl(peer, args, { as: OWNER }))
    this.#image = { name: IMAGE, owner: OWNER, cid, image }
  }

  /** docs/operations/gateway.md */
  async share(): Promise<void> {
    const [name, data] = ['flyer.txt', Buffer.from(noise(this.#random, 100).toString('hex'))]
    await writeFile(join(this.#machines.home, name), data)
    const link = await this.#ctl('publish', name)
    const cid = /baf\w+|Qm\w+/.exec(link)?.[0] ?? link
    this.#flyer = { name, owner: 'operator', cid, files: new Map([['', data]]) }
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
    const cid = /"blog" is now (\w+)/.exec(result.stderr)?.[1] ?? result.stderr
    this.#sites.push({ name: 'blog', owner: 'operator', cid, files })
  }

  /** docs/operations/pins.md#pinning-changing-and-removing. The provider then deletes its copy. */
  async pinFromNetwork(): Promise<void> {
    const { stranger } = this.#machines.neighbours
    const name = `dataset-${++this.#count}`
    const { cid, text } = await provideFile(stranger.kubo, noise(this.#random, 25_000).toString('hex'))
    await this.#ctl('pin', 'add', '--wait', '--name', name, ...this.#random.pick(FACTORS), cid)
    this.#datasets.add({ name, owner: 'operator', cid, files: new Map([['', Buffer.from(text)]]) })
    await stranger.call(`pin/rm?arg=${cid}`)
    await stranger.call('repo/gc')
  }

  /** After a removal by name, `ipfs gc` spares the content for the grace period. After one by CID, it does not. */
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
        this.#notes.push({ name, owner: 'operator', cid, files: new Map([['', Buffer.from(name)]]) })
      }
    }
    await together(
      write(),
      work.finally(() => (isDone = true)),
    )
  }

  /** docs/operations/bulk.md */
  async removeNotes(): Promise<void> {
    const [peer, args] = [this.#anyPeer(), ['pin', 'rm', '-']]
    const stdin = this.#notes.map(({ cid }) => `${cid}\n`).join('')
    outputOf(args, peer, await this.#machines.tryCtl(peer, args, { stdin }))
    this.#notes = []
  }

  #anyPeer(): LabPeer {
    return this.#random.pick(this.#machines.running)
  }

  #ctl(...args: readonly string[]): Promise<string> {
    return this.#machines.ctl(this.#anyPeer(), ...args)
  }
}
