import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { SeededRandom } from '@cluster/testkit'
import type { LabPeer } from '../lab/cluster.ts'
import { runCommand } from '../src/command.ts'
import { keyIn, type S3Key } from '../src/s3-cluster.ts'
import { differenceOf, type Files } from './files.ts'
import { type Machines, OWNER } from './machines.ts'
import { bodyOf, PATIENCE, together } from './requests.ts'
import { type S3Object, type S3Relay, signed, startS3Relay } from './s3-relay.ts'

const BUCKET = 'backups'
const DAILY = 7
const POLICY = ['--keep-daily', `${DAILY}`, '--keep-weekly', '5', '--keep-monthly', '12']

/** Backs the documents up a second time, as in docs/operations/s3.md#restic. */
export class Restic {
  readonly key: S3Key
  readonly #machines: Machines
  readonly #random: SeededRandom
  readonly #relay: S3Relay
  readonly #target: { peer: LabPeer }
  /** All snapshots by their IDs, oldest first. */
  readonly #snapshots = new Map<string, Files>()

  private constructor(machines: Machines, random: SeededRandom, key: S3Key, relay: S3Relay, target: { peer: LabPeer }) {
    this.#machines = machines
    this.#random = random
    this.key = key
    this.#relay = relay
    this.#target = target
  }

  static async create(machines: Machines, random: SeededRandom, resources: AsyncDisposableStack): Promise<Restic> {
    const target = { peer: machines.steady }
    const key = keyIn(await machines.ctl(target.peer, 'tokens', 'create', OWNER, '--s3'))
    const where = () => ({ port: machines.portsOf(target.peer).s3, nowMs: machines.nowMs })
    const restic = new Restic(machines, random, key, resources.use(await startS3Relay(key, where)), target)
    await restic.#run(machines.home, 'init')
    return restic
  }

  get objects(): ReadonlyMap<string, S3Object> {
    return this.#relay.objects
  }

  /** `files` is what the folder has tonight. */
  async backUp(files: Files): Promise<void> {
    const { home, documents, nowMs, running } = this.#machines
    this.#target.peer = this.#random.pick(running)
    const time = new Date(nowMs).toISOString().slice(0, 19).replace('T', ' ')
    const summary = await this.#run(home, 'backup', '--quiet', '--json', '--time', time, documents)
    this.#snapshots.set(JSON.parse(summary).snapshot_id, files)
    await this.#run(home, 'forget', ...POLICY, '--prune')
  }

  /** Restores the newest snapshot. The objects have all the others, and are compared with what restic has written. */
  async readBack(): Promise<void> {
    const { home, running, nowMs } = this.#machines
    this.#target.peer = this.#random.pick(running)
    const peer = this.#random.pick(running)
    const get = (path: string) => bodyOf(signed({ port: this.#machines.portsOf(peer).s3, path }, this.key, nowMs))
    const listed = [...`${await get(`/${BUCKET}?list-type=2`)}`.matchAll(/<Key>(.*?)<\/Key>/g)]
    const paths = listed.map(([, key]) => `/${BUCKET}/${key}`)
    const odd = [...paths, ...this.objects.keys()].find((path) => paths.includes(path) !== this.objects.has(path))
    if (odd !== undefined) throw new Error(`the listing of ${peer.name} is wrong about ${odd}`)
    const objects = [...this.objects].map(async ([path, { data }]) => {
      if (!data.equals(await get(path))) throw new Error(`${path} reads back wrong from ${peer.name}`)
    })
    await together(this.#restore(home, [...this.#snapshots.keys()].at(-1) ?? ''), ...objects)
  }

  /** Restores every snapshot on a machine that has only the address, the key and the password. */
  async restoreAll(home: string, peer: LabPeer): Promise<void> {
    this.#target.peer = peer
    const found: readonly { id: string }[] = JSON.parse(await this.#run(home, 'snapshots', '--no-lock', '--json'))
    const kept = [...this.#snapshots.keys()].filter((id) => this.objects.has(`/${BUCKET}/snapshots/${id}`))
    if (kept.length < DAILY) throw new Error(`restic has kept only ${kept.length} snapshots`)
    if (`${found.map(({ id }) => id)}` !== `${kept}`)
      throw new Error(`restic lists ${found.length} snapshots, not ${kept}`)
    await together(this.#run(home, 'check', '--no-lock', '--read-data'), ...kept.map((id) => this.#restore(home, id)))
  }

  async #restore(home: string, id: string): Promise<void> {
    const copy = join(home, `copy-${id}`)
    // With its cache, restic would read only the files' content from the cluster.
    await this.#run(home, 'restore', '--no-lock', '--no-cache', `${id}:${this.#machines.documents}`, '--target', copy)
    const difference = await differenceOf(copy, this.#snapshots.get(id) ?? new Map())
    if (difference !== undefined) throw new Error(`restic restores the snapshot ${id} wrong: ${difference}`)
    await rm(copy, { recursive: true })
  }

  async #run(home: string, ...args: readonly string[]): Promise<string> {
    const env = {
      HOME: home,
      XDG_CACHE_HOME: join(home, '.cache'),
      TZ: 'UTC',
      AWS_ACCESS_KEY_ID: this.key.accessKeyId,
      AWS_SECRET_ACCESS_KEY: this.key.secretAccessKey,
      AWS_EC2_METADATA_DISABLED: 'true',
      AWS_REGION: 'us-east-1',
      RESTIC_REPOSITORY: `s3:${this.#relay.url}/${BUCKET}`,
      RESTIC_PASSWORD: 'the password of restic',
    }
    const enter = args[0] === 'backup' ? this.#machines.laptop.enter : []
    const { code, stdout, stderr } = await runCommand('restic', args, { env, enter, timeoutMs: PATIENCE.timeoutMs })
    const trouble = [stderr, ...this.#relay.failures].join('\n').trim()
    if (code !== 0 || trouble !== '')
      throw new Error(
        `\`restic ${args.join(' ')}\` on ${this.#target.peer.name} exited with ${code}: ${stdout}${trouble}`,
      )
    return stdout
  }
}
