import { eventually, type SeededRandom } from '@cluster/testkit'
import type { LabPeer } from '../lab/cluster.ts'
import { isHere, isRetainedOn, type PinLine, pinsetOf } from '../soak/pinset.ts'
import { damageOf, flipBit, hasIntactCopy, storedBlocks, walk } from '../src/stored-blocks.ts'
import { GATEWAY_PORT, HOUR_MS, type Machines } from './machines.ts'
import { Privacy } from './privacy.ts'
import { PATIENCE, send, together } from './requests.ts'
import { restoreWithCtl, restoreWithTar } from './restores.ts'
import type { User } from './user.ts'

const SITE_RECORD = 'site blog'
const DOWNLOADS_AT_ONCE = 3
const WARNING_CODE = 4

interface Health {
  readonly status: string
  readonly issues: readonly { readonly severity: string; readonly summary: string }[]
}

/** Compares the cluster with what the user was promised, and with what has happened to the machines. */
export class Checks {
  readonly #machines: Machines
  readonly #user: User
  readonly #random: SeededRandom
  #flip: { readonly peer: LabPeer; readonly atMs: number } | undefined

  constructor(machines: Machines, user: User, random: SeededRandom) {
    this.#machines = machines
    this.#user = user
    this.#random = random
  }

  async afterDay(): Promise<void> {
    const { running, members } = this.#machines
    // The disks come first, since a download could repair them.
    await eventually(() => this.#replicas(), PATIENCE)
    await this.health()
    await new Privacy(this.#machines, this.#user, this.#user.backup).checkDuring(this.#readBack())
    if (running.length === members.length) await this.#machines.ctl(this.#random.pick(running), 'verify', '--full')
  }

  /** `health` must come to name exactly what is wrong, and must not call anything critical meanwhile. */
  async health(): Promise<void> {
    const { members, running, nowMs } = this.#machines
    const off = members.filter((peer) => !peer.running)
    const flip = this.#flip
    const isFlipRecent = flip !== undefined && nowMs - flip.atMs < 24 * HOUR_MS && flip.peer.running
    const ofMachines = [
      ...off.flatMap(({ name }) => [`${name} is unreachable`, 'If one more voter fails, writes stop']),
      ...(isFlipRecent ? [`${flip.peer.name} has lost blocks`] : []),
    ]
    const peer = this.#random.pick(running)
    const ask = async () => {
      // The pins of a peer that has gone off this morning move only with the night's step of the clock.
      let count = 0
      for (const pin of await this.pinset()) if ((await this.#replicasOf(pin)) < 2) count++
      const ofPins = count === 0 ? [] : [`${count} ${count === 1 ? 'pin is' : 'pins are'} under-replicated`]
      const expected = [...ofMachines, ...ofPins]
      const { code, stdout, stderr } = await this.#machines.tryCtl(peer, ['health', '--json'])
      const why = `health on ${peer.name} should report [${expected.join('; ')}], but exited with ${code}: ${stdout}${stderr}`
      if (code !== 0 && code !== WARNING_CODE) return why
      const { status, issues }: Health = JSON.parse(stdout)
      const isListed = expected.every((text) => issues.some(({ summary }) => summary.startsWith(text)))
      const isRated = expected.length === 0 ? status === 'healthy' && code === 0 : code === WARNING_CODE
      if (!isListed || !isRated || issues.length !== expected.length) throw new Error(why)
      return undefined
    }
    const alarm = await eventually(ask, PATIENCE)
    if (alarm !== undefined) throw new Error(alarm)
  }

  /** Flips a bit of the newest backup. A download or `verify` must find it, and the peer must report and repair it. */
  async flipBit(): Promise<void> {
    const [machines, random, { backup }] = [this.#machines, this.#random, this.#user]
    // A peer that has returned this morning may still be fetching the backup.
    for (const peer of machines.running)
      await eventually(async () => damageOf(await storedBlocks({ peer }), backup.cid) === undefined, PATIENCE)
    const peer = random.pick(machines.running)
    const blocks = await storedBlocks({ peer })
    const block = random.pick([...walk(blocks, backup.cid)].filter((cid) => blocks.get(cid)?.length))
    await flipBit({ peer }, block, random)
    this.#flip = { peer, atMs: machines.nowMs }
    if (random.chance(0.5)) await restoreWithCtl(machines, peer, backup, { by: 'name' })
    else {
      const { code, stdout, stderr } = await machines.tryCtl(peer, ['verify', backup.cid])
      if (code === 0)
        throw new Error(`verify has missed the flipped bit of ${block} on ${peer.name}: ${stdout}${stderr}`)
    }
    const assertRepaired = async () => {
      if (!(await hasIntactCopy({ peer }, block))) throw new Error(`${peer.name} has not repaired block ${block}`)
    }
    await eventually(assertRepaired, PATIENCE)
    await this.health()
  }

  /** Names acknowledged content that the running peers have all lost, which may be why a command has failed. */
  async loss(): Promise<string | undefined> {
    const disks = await Promise.all(this.#machines.running.map((peer) => storedBlocks({ peer })))
    const lost = this.#user.pinned.find(({ cid }) => disks.every((blocks) => damageOf(blocks, cid) !== undefined))
    return lost && `${lost.name} (${lost.cid}) is not whole on any running peer`
  }

  pinset(): Promise<readonly PinLine[]> {
    return pinsetOf(this.#machines.running.map((peer) => ({ peer })))
  }

  /** A former holder keeps its replica until the allocated peers have theirs. It counts if it is whole on the disk. */
  async #replicasOf(pin: PinLine): Promise<number> {
    let count = 0
    for (const peer of this.#machines.running) {
      const isWhole = async () => damageOf(await storedBlocks({ peer }), pin.cid) === undefined
      if (isHere(pin, { peer }) || ((await isRetainedOn({ peer }, pin.cid)) && (await isWhole()))) count++
    }
    return count
  }

  /** The pinset has exactly the kept content, and each pin is whole on two disks, and wherever it is allocated. */
  async #replicas(): Promise<void> {
    const pins = (await this.pinset()).filter(({ name }) => name !== SITE_RECORD)
    const kept = new Set(this.#user.pinned.map(({ cid }) => cid))
    const pinned = new Set(pins.map(({ cid }) => cid))
    const odd = [...kept, ...pinned].find((cid) => kept.has(cid) !== pinned.has(cid))
    if (odd !== undefined) throw new Error(`the pinset ${kept.has(odd) ? 'lacks' : 'still has'} ${odd}`)
    const { running } = this.#machines
    for (const pin of pins)
      if ((await this.#replicasOf(pin)) < 2)
        throw new Error(`${pin.name} (${pin.cid}) is not held by two running peers`)
    for (const peer of running) {
      const blocks = await storedBlocks({ peer })
      for (const { name, cid } of pins.filter((pin) => isHere(pin, { peer }))) {
        const damage = damageOf(blocks, cid)
        if (damage !== undefined) throw new Error(`${name} (${cid}) is not whole on ${peer.name}: ${damage}`)
      }
    }
  }

  /** `get` restores the newest backup and one more item, and the REST API all the others. */
  async #readBack(): Promise<void> {
    const [machines, random, { kept, backup, restic }] = [this.#machines, this.#random, this.#user]
    const chosen = [backup, random.pick(kept)]
    const downloads = kept.map((stored) => [random.pick(machines.running), stored] as const).values()
    const download = async () => {
      for (const [peer, stored] of downloads) {
        const by = kept.findLast(({ name }) => name === stored.name) === stored ? 'name' : 'cid'
        if (chosen.includes(stored)) await restoreWithCtl(machines, peer, stored, { by })
        else await restoreWithTar(machines, peer, stored)
      }
    }
    const sites = machines.running.map((peer) => this.#site(peer))
    await together(
      ...Array.from({ length: DOWNLOADS_AT_ONCE }, download),
      ...sites,
      ...(restic ? [restic.readBack()] : []),
    )
  }

  async #site(peer: LabPeer): Promise<void> {
    const [port, headers] = [this.#machines.portsOf(peer).gateway, { host: `blog.localhost:${GATEWAY_PORT}` }]
    for (const [path, data] of this.#user.site?.files ?? []) {
      const { status, body } = await send({ port, path: `/${path.replace('index.html', '')}`, headers })
      if (!data.equals(body))
        throw new Error(`the gateway of ${peer.name} serves a wrong ${path}, with status ${status}`)
    }
  }
}
