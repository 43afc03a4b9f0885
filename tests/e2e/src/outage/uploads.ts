import { errorText } from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { clientOf, type Member, type ThreePeers } from './peers.ts'

export type Factor = 1 | 2

const namesOf = (members: readonly Member[]): string => members.map(({ name }) => name).join(' and ')

/** Uploads small files through the given peers in turn, and checks the replicas of each when it is acknowledged. */
export class SteadyUploads {
  /** The factor of each acknowledged upload, by CID. */
  readonly acknowledged = new Map<string, Factor>()
  /** One line for each upload that has failed, or was acknowledged with too few replicas. */
  readonly faults: string[] = []
  /** What the test is doing, for the lines of `faults`. */
  during = 'the start'
  readonly #peers: ThreePeers
  readonly #intervalMs: number
  readonly #clients: ReadonlyMap<Member, RestClient>
  readonly #loops: Promise<void>[] = []
  readonly #running = new Map<Promise<void>, Member>()
  #through: readonly Member[]
  #isStopped = false

  /** The interval is for each factor. By default, both together make five uploads a second. */
  constructor(peers: ThreePeers, intervalMs = 400) {
    this.#intervalMs = intervalMs
    this.#peers = peers
    this.#through = peers.members
    this.#clients = new Map(peers.members.map((member) => [member, clientOf(member)]))
  }

  start(factor: Factor): void {
    this.#loops.push(this.#loop(factor))
  }

  /** Resolves when no upload runs through another peer. Those through `members` are not interrupted. */
  async useOnly(members: readonly Member[]): Promise<void> {
    this.#through = members
    await Promise.all([...this.#running].flatMap(([upload, member]) => (members.includes(member) ? [] : upload)))
  }

  /** Resolves when `count` more uploads have ended, successfully or not. */
  async next(count: number): Promise<void> {
    const ended = () => this.acknowledged.size + this.faults.length
    for (const wanted = ended() + count; ended() < wanted;) await this.#peers.pause(this.#intervalMs / 4)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#loops)
  }

  /**
   * Throws unless `count` of a pin's allocated peers have the content. A pin can have more allocations than its factor:
   * when its peer stops for maintenance, another is added at once, and lacks the content until it can fetch it.
   */
  async assertReplicas(cid: string, count: number, allocations: readonly string[]): Promise<void> {
    const allocated = this.#peers.members.filter(({ id }) => allocations.includes(id))
    if (allocated.length < count) throw new Error(`${cid} is allocated to ${allocated.length} of ${count} peers`)
    const lacking: Member[] = []
    for (const member of allocated) if (!(await member.holds(cid))) lacking.push(member)
    if (allocated.length - lacking.length < count)
      throw new Error(`${cid} is allocated to ${namesOf(allocated)}, but is missing on ${namesOf(lacking)}`)
  }

  async #loop(factor: Factor): Promise<void> {
    for (let n = factor; !this.#isStopped; n++) {
      const member = this.#through[n % this.#through.length]
      const client = member && this.#clients.get(member)
      if (member === undefined || client === undefined) throw new Error('no peer to upload through')
      const upload = this.#upload(client, `upload ${n} with factor ${factor}`, factor).catch((err: unknown) => {
        this.faults.push(`factor ${factor}, through ${member.name}, during ${this.during}: ${errorText(err)}`)
      })
      this.#running.set(upload, member)
      await Promise.all([upload, this.#peers.pause(this.#intervalMs)])
      this.#running.delete(upload)
    }
  }

  async #upload(client: RestClient, text: string, factor: Factor): Promise<void> {
    const added = client.add(text, { replicationFactorMin: factor, replicationFactorMax: factor })
    const cid = (await Array.fromAsync(added)).at(-1)?.cid
    if (cid === undefined) throw new Error('the response has no CID')
    await this.assertReplicas(cid, factor, (await client.allocation(cid)).allocations)
    this.acknowledged.set(cid, factor)
  }
}
