import { isListed } from '@cluster/accounts'
import {
  type AccountView,
  ADMIN_ACCOUNT,
  type BulkChange,
  nanosOf,
  pinOf,
  type Quota,
  type RestoredPin,
  SCOPES,
} from '@cluster/interface'
import { streamOf } from './bulk-inputs.ts'
import { follow, type Work } from './command.ts'
import type { Counter } from './counters.ts'
import { CHUNK_BYTES } from './dag.ts'
import type { Action } from './faults.ts'
import type { Operator } from './operator.ts'
import type { Selector } from './request-oracle.ts'
import { addDag } from './uploads.ts'
import { MINUTE, SECOND, type World } from './world.ts'

const ACCOUNTS = ['alice', 'bob', 'carol']
const by = { user: 'operator', address: undefined }

type Options = Parameters<Work<unknown>>[1]

/** Accounts that send requests to any peer, mostly for content that others have pinned too, and their administrator. */
export class Tenants {
  readonly #world: World
  readonly #operator: Operator

  constructor(world: World, operator: Operator) {
    this.#world = world
    this.#operator = operator
  }

  get actions(): readonly Action[] {
    const { random } = this.#world
    const account = () => random.pick([...ACCOUNTS, 'alice', 'alice'])
    return [
      [3, () => this.#add(account())],
      [3, () => this.#pin(account())],
      [3, () => this.#create(account())],
      [3, () => this.#replace()],
      [4, () => this.#set(random.pick(['alice', 'alice', ADMIN_ACCOUNT]))],
      [3, () => this.#remove()],
      [2, () => this.#bulk(account())],
      [2, () => this.#undo(account())],
      [1, () => this.#setQuota(account())],
      [1, () => this.#removeAccount(account())],
    ]
  }

  async begin(): Promise<void> {
    for (const account of ACCOUNTS) await this.#createAccount(account)
  }

  async replaceVersionAndUndoRemoval(): Promise<void> {
    const world = this.#world
    await this.#createAccount('alice', {})
    for (const { dag } of world.oracle.pinned.slice(0, 2)) {
      const wanted = { ...this.#wanted(dag.cid), name: 'site', expireAt: undefined }
      await this.#write('setName', 'alice', dag.cid, (view, to) =>
        view.requests.set(wanted, { ...to, keep: 1, isConfirmed: true }),
      )
      await world.sleep(MINUTE)
    }
    await this.#removeAccount('alice')
  }

  async #createAccount(name: string, quota = this.#quota()): Promise<void> {
    await this.#operator.command('createAccount', `${name} ${JSON.stringify(quota)}`, (api, options) =>
      api.accounts.create(name, quota, { ...options, by }),
    )
  }

  async #setQuota(name: string): Promise<void> {
    const { pins = null, bytes = null, replication = null } = this.#quota()
    await this.#operator.command('setQuota', `${name} ${[pins, bytes, replication]}`, (api, options) =>
      api.accounts.setQuota(name, { pins, bytes, replication }, options),
    )
  }

  /** Removes an account with its requests. Then either undoes that, or gives the name to a new account. */
  async #removeAccount(name: string): Promise<void> {
    const world = this.#world
    const selects: Selector = ({ account }) => account === name
    let operation = ''
    const isRemoved = await this.#operator.command('removeAccount', name, (api, options) =>
      this.#removing(selects, async () => {
        operation = (await api.accounts.remove(name, { ...options, isForced: true })).operation
      }),
    )
    await world.sleep(world.random.int(0, 10 * SECOND))
    if (!isRemoved || (!world.isScripted && world.random.chance(0.3))) return this.#createAccount(name)
    await this.#operator.command('undoAccount', `${name} ${operation}`, (api, options) =>
      world.requests.permitting('exceed', selects, () => this.#steps(name, api.undo?.(operation, { ...options, by }))),
    )
  }

  async #add(account: string): Promise<void> {
    const world = this.#world
    const content = this.#operator.newContent()
    const { cid, ...options } = this.#wanted(content.dag.cid)
    const isAdded = await this.#write('accountAdd', account, cid, async (view, to) => {
      await addDag(view, content.dag, options, to)
      return { cid }
    })
    if (isAdded && content.requestedAt !== undefined) world.oracle.afterAdd(content)
  }

  async #pin(account: string): Promise<void> {
    const { cid, ...options } = this.#wanted()
    await this.#write('accountPin', account, cid, (view, to) => view.pin(pinOf(cid, options), to))
  }

  async #create(account: string): Promise<void> {
    const wanted = this.#wanted()
    await this.#write('createRequest', account, wanted.cid, (view, to) => view.requests.create(wanted, to))
  }

  async #replace(): Promise<void> {
    const old = this.#someRequest()
    if (old === undefined) return
    const wanted = this.#wanted()
    // A request that holds nothing need not wait for its replacement.
    const selects: Selector = ({ id, state }) => id === old.id && state === 'released'
    await this.#write('replaceRequest', old.account, `${old.id.slice(0, 6)} ${wanted.cid}`, (view, to) =>
      this.#world.requests.permitting('remove', selects, () => view.requests.replace(old.id, wanted, to)),
    )
  }

  async #set(account: string): Promise<void> {
    const wanted = { ...this.#wanted(), name: 'site' }
    const keep = this.#world.random.pick([0, 1, 2]) || undefined
    await this.#write('setName', account, `${wanted.cid} keep ${keep}`, (view, to) =>
      view.requests.set(wanted, { ...to, keep, isConfirmed: true }),
    )
  }

  async #remove(): Promise<void> {
    const request = this.#someRequest()
    if (request === undefined) return
    const { account, id, cid } = request
    const isById = this.#world.random.chance(0.5)
    const selects: Selector = (other) =>
      other.account === account && (isById ? other.id === id : other.cid === cid && other.keep === undefined)
    await this.#as(isById ? 'removeRequest' : 'accountUnpin', account, cid, (view, to) =>
      this.#removing(selects, () => (isById ? view.requests.remove(id, to) : view.unpin(cid, to))),
    )
  }

  async #bulk(account: string): Promise<void> {
    const { random, requests } = this.#world
    const wanted = new Map(Array.from({ length: 4 }, () => this.#wanted()).map((each) => [each.cid, each]))
    const removed = new Set([...wanted.keys()].filter(() => random.chance(0.4)))
    const changes = [...wanted.values()].map(
      ({ cid, ...options }): BulkChange =>
        removed.has(cid) ? { type: 'unpin', cid } : { type: 'pin', pin: pinOf(cid, options) },
    )
    const selects: Selector = (request) =>
      request.account === account && removed.has(request.cid) && request.keep === undefined
    await this.#as('accountBulk', account, `${[...wanted.keys()]} removing ${[...removed]}`, (view, to) =>
      requests.permitting('remove', selects, () => this.#steps(account, view.bulk?.(streamOf(changes), to))),
    )
  }

  async #undo(account: string): Promise<void> {
    await this.#as('accountUndo', account, '', async (view, to) => {
      const operations = (await view.operations?.({ ...to, limit: 3 })) ?? []
      if (operations.length === 0) throw new Error('there is nothing to undo')
      await this.#steps(account, view.undo?.(this.#world.random.pick(operations).operation, to))
    })
  }

  /** Follows a bulk command, each of whose steps is acknowledged on its own. */
  async #steps(account: string, steps: AsyncIterable<readonly RestoredPin[]> | undefined): Promise<void> {
    const world = this.#world
    const since = world.now
    let failure = ''
    await follow(steps, (step) => {
      world.trace(`  step ${JSON.stringify(step)}`)
      failure ||= step.error
      if (step.error === '' && step.cid !== '' && (step.change === 'add' || step.change === 'change'))
        world.requests.afterWrite(since, account, step)
    })
    if (failure !== '') throw new Error(failure)
  }

  async #removing(selects: Selector, remove: () => Promise<unknown>): Promise<void> {
    const { now, requests } = this.#world
    await requests.permitting('remove', selects, remove)
    requests.afterRemoval(now, selects)
  }

  #write(
    counter: Counter,
    account: string,
    label: string,
    write: (view: AccountView, options: Options) => Promise<{ readonly cid: string; readonly id?: string }>,
  ): Promise<boolean> {
    return this.#as(counter, account, label, async (view, options) => {
      const { now, requests } = this.#world
      requests.afterWrite(now, account, await write(view, options))
    })
  }

  #as(
    counter: Counter,
    account: string,
    label: string,
    work: (view: AccountView, options: Options) => Promise<void>,
  ): Promise<boolean> {
    return this.#operator.command(counter, `as ${account} ${label}`, (api, options) => {
      if (api.viewOf === undefined) throw new TypeError('the cluster has no accounts')
      return work(api.viewOf(account, SCOPES), options)
    })
  }

  #someRequest() {
    const listed = this.#world.requests.requests.filter(isListed)
    return listed.length === 0 ? undefined : this.#world.random.pick(listed)
  }

  /** Most requests are for the first few CIDs, so that they meet. */
  #wanted(given?: string) {
    const { random, oracle, clock } = this.#world
    const cid = given ?? random.pick([...oracle.contents.keys()].slice(0, random.pick([3, 6, Infinity])))
    const [replicationFactorMin, replicationFactorMax] = this.#operator.someFactors()
    const expireAt = random.chance(0.2) ? nanosOf(clock.now() + random.pick([20 * SECOND, 3 * MINUTE])) : undefined
    return { cid, replicationFactorMin, replicationFactorMax, expireAt }
  }

  #quota(): Quota {
    const { random } = this.#world
    return {
      pins: random.pick([0, 3, 8]) || undefined,
      bytes: random.pick([0, 10, 30]) * CHUNK_BYTES || undefined,
      replication: random.chance(0.25) ? 2 : undefined,
    }
  }
}
