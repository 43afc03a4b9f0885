import { type BulkChange, type CidText, isClusterError, type Pin, pinOf, type RestoredPin } from '@cluster/interface'
import { changesOf, Progress, planMirror } from '@cluster/pinset/import-plan'
import { corrupted, foreignBackup, type Input, inputOf, serverOf, streamOf, uploadOf } from './bulk-inputs.ts'
import { follow, request, type Work } from './command.ts'
import type { Counter } from './counters.ts'
import type { Faults } from './faults.ts'
import { listPins } from './health.ts'
import type { Operator } from './operator.ts'
import { MINUTE, SECOND, type World } from './world.ts'

type Pinset = ReadonlyMap<CidText, Pin>
type Steps = (...args: Parameters<Work<unknown>>) => Promise<AsyncIterable<readonly RestoredPin[]> | undefined>

/** A write may still be committed this long after its command has failed. */
const SETTLE_MS = 45 * SECOND

/** The order of metadata keys has no meaning. */
const optionsOf = (pin: Pin | undefined): string =>
  JSON.stringify(
    pin && [
      pin.name,
      pin.mode,
      pin.replicationFactorMin,
      pin.replicationFactorMax,
      Object.entries(pin.metadata).sort(),
    ],
  )

function someCommand({ random }: World) {
  const kind = random.pick(['restore', 'restoreRemove', 'restoreRemove', 'mirror', 'mirror'] as const)
  const flaw = random.pick(['none', 'none', 'none', 'damaged', kind === 'mirror' ? 'cutList' : 'damaged'] as const)
  return { kind, flaw }
}

/** A restore leaves a pin that exists its name and its metadata, and does not lower its replication. */
function outcomeOf(kind: string, input: Pinset, before: Pinset): Pinset {
  if (kind === 'mirror') return input
  const higher = (a: number, b: number) => (Math.min(a, b) < 0 ? -1 : Math.max(a, b))
  const merged = (pin: Pin, had = pin): Pin => ({
    ...pin,
    name: had.name || pin.name,
    metadata: { ...pin.metadata, ...had.metadata },
    replicationFactorMin: higher(pin.replicationFactorMin, had.replicationFactorMin),
    replicationFactorMax: higher(pin.replicationFactorMax, had.replicationFactorMax),
  })
  return new Map([...input].map(([cid, pin]) => [cid, merged(pin, before.get(cid))]))
}

/**
 * Runs backups, restores, mirrors, undos and purges under faults. Only one command runs at a time, and all faults are
 * ended after each command, so that every change of the pinset can be attributed to one command.
 */
export class BulkOperator {
  readonly #world: World
  readonly #faults: Faults
  readonly #operator: Operator
  readonly #backups: Input[] = []
  #edits = 0

  constructor(world: World, faults: Faults, operator: Operator) {
    this.#world = world
    this.#faults = faults
    this.#operator = operator
  }

  async round(given?: ReturnType<typeof someCommand>): Promise<void> {
    const world = this.#world
    const { random } = world
    const backup = await this.#ask('backup', async (api, options) => {
      if (api.backup === undefined) throw new TypeError('the cluster does not support backups')
      return inputOf((await Array.fromAsync(api.backup(options))).join(''))
    })
    if (backup === undefined) return
    this.#backups.push(backup.value)
    await this.#diverge()
    const own = random.pick(this.#backups)
    const isForeign = !given && random.chance(0.4)
    const input = isForeign ? await foreignBackup(world, own) : own
    const before = await this.#settle()
    if (before === undefined) return
    if (isForeign) world.count('foreignInputs')

    const { kind, flaw } = given ?? someCommand(world)
    const purges = random.chance(0.15)
    const removable =
      kind === 'restore' || flaw === 'damaged' ? [] : [...before.keys()].filter((c) => !input.pins.has(c))
    const held = removable.filter((cid) => this.#isSafe(cid))
    const since = world.now
    this.#expect(input.pins, removable)
    this.#provoke()
    const label = `of ${input.pins.size} pins, flaw ${flaw}${purges ? ', purging' : ''}`
    const { steps, isDone } = await this.#steps(kind, label, async (api, options) => {
      if (kind === 'mirror') return this.#mirror(input, flaw, purges)(api, options)
      const text = flaw === 'none' ? input.text : corrupted(world, input)
      return api.restore?.(uploadOf(text), { ...options, removesOthers: kind === 'restoreRemove', purges })
    })
    const after = await this.#settle()
    if (after === undefined) return

    for (const cid of before.keys())
      if (!after.has(cid) && !removable.includes(cid)) world.violate('bulk', `${kind} ${label} has removed ${cid}`)
    if (flaw === 'damaged') {
      world.count('badInputs')
      if (isDone) world.violate('bulk', `${kind} has accepted a damaged input`)
      for (const [cid, pin] of after)
        if (optionsOf(pin) !== optionsOf(before.get(cid))) world.violate('bulk', `a damaged input has changed ${cid}`)
    } else if (flaw === 'cutList') world.count('cutLists')
    else if (isDone && input.pins.size > 0) {
      this.#requirePins('bulk', kind, after, outcomeOf(kind, input.pins, before))
      for (const cid of removable) if (after.has(cid)) world.violate('bulk', `${kind} succeeded, but ${cid} stays`)
    }

    // Collect the pins that the command reported as removed or changed, in order to undo those changes later. Do so
    // even if the command was interrupted, since it must still be possible to undo it.
    const undoable = steps.filter(({ change, error }) => error === '' && (change === 'remove' || change === 'change'))
    const operation = undoable[0]?.operation
    if (undoable.length === 0) return
    if (operation === undefined) return world.violate('undo', `${kind} has changed pins without an operation id`)
    if (random.chance(0.2)) return void (await this.#purge(operation))
    const former = new Map([...before].filter(([cid]) => undoable.some((step) => step.cid === cid)))
    await this.#undo(operation, former, purges ? [] : held.filter((cid) => former.has(cid)), since)
  }

  /**
   * Purges all removed content that is still in its grace period. The convergence check can then treat any removed
   * content that stays pinned as a bug.
   */
  async finish(): Promise<void> {
    if ((await this.#settle()) !== undefined) await this.#purge(undefined)
  }

  async #undo(operation: string, former: Pinset, held: readonly CidText[], since: number): Promise<void> {
    const world = this.#world
    this.#provoke()
    await world.sleep(world.random.pick([0, 20 * SECOND, 3 * MINUTE]))
    await this.#ask('gc', (api, options) => api.repoGc(options))
    this.#expect(former, [])
    for (let attempts = 0; attempts < 3; attempts++) {
      const { isDone } = await this.#steps('undo', operation, async (api, options) => api.undo?.(operation, options))
      const after = await this.#settle()
      if (!isDone || after === undefined) continue
      this.#requirePins('undo', 'undo', after, former)
      for (const cid of held) {
        if ((world.oracle.contents.get(cid)?.hitAt ?? since) >= since) continue
        world.count('checkedUndos')
        if (!world.oracle.hasSource(world.dagOf(cid))) world.violate('undo', `${cid} is back, but its content is lost`)
      }
      return
    }
  }

  #mirror(input: Input, flaw: string, purges: boolean): Steps {
    const world = this.#world
    return async (api, options) => {
      await api.readBarrier(options)
      const plan = await planMirror({
        source: serverOf(world, input, flaw === 'cutList'),
        target: {
          get: (cid) =>
            api.pinGet(cid).catch((err) => (isClusterError(err, 'PIN_NOT_FOUND') ? undefined : Promise.reject(err))),
          async *others(known) {
            yield* (await listPins(api)).filter(({ cid }) => !known.has(cid))
          },
        },
        progress: new Progress({
          onChange: async () => {},
          onProgress() {},
          onFailure: (at, _, why) => world.trace(`  ${at}: ${why}`),
        }),
        now: () => world.clock.now(),
      })
      async function* changes(): AsyncGenerator<BulkChange> {
        yield* streamOf(changesOf(plan))
        if (flaw === 'damaged') throw new Error('the upload was interrupted')
      }
      return api.bulk?.(changes(), { ...options, command: 'mirror', purges, maxRemovals: plan.removals.length })
    }
  }

  async #purge(operation: string | undefined): Promise<void> {
    for (let attempts = 0; attempts < 3; attempts++) {
      const answer = await this.#ask('purge', async (api, options) => {
        if (api.purge === undefined) throw new TypeError('the cluster cannot purge')
        return api.purge({ ...options, operation })
      })
      const isDead = (peer: string) => this.#world.hosts.some(({ id, isDead }) => id === peer && isDead)
      if (answer?.value.every(({ peer, error }) => error === '' || isDead(peer))) return
      await this.#world.sleep(MINUTE)
    }
  }

  /** Makes the pinset differ from the backups, with new pins and changed options. */
  async #diverge(): Promise<void> {
    const { random } = this.#world
    this.#faults.isCalm = false
    for (let adds = random.int(0, 3); adds > 0; adds--) await this.#operator.add()
    await this.#ask('rename', async (api, options) => {
      await api.readBarrier(options)
      for (const { cid, replicationFactorMin, replicationFactorMax } of await listPins(api)) {
        const edit = { name: `edit ${++this.#edits}`, metadata: { edit: `${this.#edits}` } }
        if (random.chance(0.3))
          await api.pin(pinOf(cid, { ...edit, replicationFactorMin, replicationFactorMax }), options)
      }
    })
  }

  /** Whether a member that is not leaving has a replica. */
  #isSafe(cid: CidText): boolean {
    const dag = this.#world.dagOf(cid)
    return this.#world.members.some(({ ipfs, isRemovalRequested }) => !isRemovalRequested && ipfs.holds(dag))
  }

  /** Tells the invariant checker (`Oracle`) which pins the next command may write and which it may remove. */
  #expect(written: Pinset, removed: readonly CidText[]): void {
    const { contents } = this.#world.oracle
    for (const [cid, { replicationFactorMin }] of written)
      contents.get(cid)?.minimums.push({ min: Math.max(1, replicationFactorMin), until: Infinity })
    for (const content of removed.map((cid) => contents.get(cid))) {
      if (content === undefined) continue
      content.pinnedAt = undefined
      content.isOnlyUploaded = false
    }
  }

  #requirePins(invariant: 'bulk' | 'undo', command: string, actual: Pinset, wanted: Pinset): void {
    const world = this.#world
    for (const [cid, pin] of wanted) {
      const [has, needs] = [optionsOf(actual.get(cid)), optionsOf(pin)]
      if (has !== needs) world.violate(invariant, `${command} succeeded, but ${cid} is ${has} instead of ${needs}`)
      const content = world.oracle.contents.get(cid)
      if (content !== undefined) content.pinnedAt ??= world.now
    }
  }

  /** Starts some faults, now or during the next command. */
  #provoke(): void {
    const { random, clock, isScripted } = this.#world
    if (isScripted) return
    this.#faults.isCalm = false
    for (let count = random.pick([0, 0, 1, 1, 2]); count > 0; count--) {
      const [, act] = random.pick(this.#faults.actions)
      clock.schedule(random.pick([0, 0, 5, 50, 300, 2 * SECOND]), () => void act())
    }
  }

  /** Ends the faults and returns the committed pinset, or undefined if no peer can provide it. */
  async #settle(): Promise<Pinset | undefined> {
    const world = this.#world
    await world.sleep(world.random.pick([3, 3, 30]) * SECOND)
    this.#faults.isCalm = true
    for (let attempts = 0; attempts < 4; attempts++) {
      this.#faults.endAll()
      await world.sleep(SETTLE_MS)
      const answer = await this.#ask(undefined, async (api, options) => {
        await api.readBarrier(options)
        return listPins(api)
      })
      if (answer !== undefined) return new Map(answer.value.map((pin) => [pin.cid, pin]))
    }
    return undefined
  }

  /** Runs a bulk command, which may be interrupted. It counts as done if it has finished with no failed step. */
  async #steps(counter: Counter, label: string, start: Steps) {
    const world = this.#world
    const steps: RestoredPin[] = []
    const limitMs = !world.isScripted && world.random.chance(0.2) ? world.random.pick([5, 100, SECOND]) : undefined
    world.trace(`${counter} ${label}`)
    const work: Work<unknown> = async (api, options) =>
      follow(await start(api, options), (step) => {
        world.trace(`  step ${JSON.stringify(step)}`)
        steps.push(step)
      })
    const answer = await this.#ask(counter, work, limitMs)
    return { steps, isDone: answer !== undefined && steps.every(({ error }) => error === '') }
  }

  async #ask<T>(counter: Counter | undefined, work: Work<T>, limitMs?: number) {
    const world = this.#world
    if (world.ready.length === 0) return undefined
    const via = world.random.pick(world.ready)
    if (counter !== undefined) world.note(undefined, `> ${counter} through ${via.name}`)
    const answer = await request(world, via, counter ?? 'list', work, limitMs)
    if (answer !== undefined && counter !== undefined) world.note(counter, `< ${counter} succeeds`)
    return answer
  }
}
