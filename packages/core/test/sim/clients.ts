import { hash } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { type BucketApi, type ClusterApi, type ErrorCode, isClusterError, pinOf, SCOPES } from '@cluster/interface'
import { request, type Work } from './command.ts'
import { type Call, isLinearizable, type Value } from './linearizability.ts'
import { SECOND, type World } from './world.ts'

const ACCOUNT = 'alice'
const BUCKET = 'locks'
const CLIENTS = 5
/** The search takes exponential time in the calls with an unknown outcome, so each key gets only this many calls. */
const CALLS_PER_KEY = 30

type Effect = Pick<Call, 'admits' | 'writes'>

/** A request, and how the model of a register explains its replies. */
interface Operation {
  readonly label: string
  /** Resolves to the value that a read has seen. */
  readonly send: Work<Value>
  /** Absent for a read. */
  readonly effect?: Effect
  /** The errors that say something about the value. After any other, the request must have had no effect. */
  readonly refusals: Partial<Record<ErrorCode, Call['admits']>>
}

interface Key {
  readonly name: string
  readonly read: Operation
  readonly someWrite: () => Operation
  readonly calls: Call[]
  started: number
}

const always = () => true
const isAbsent = (value: Value) => value === undefined

/** Clients that write and read the same few pins and objects through all peers. They check the invariant `linearizability`. */
export class Clients {
  readonly #world: World
  readonly #keys: Key[] = []
  /** Orders the starts and ends of calls, of which several can have the same virtual time. */
  #events = 0
  #values = 0
  #isOver = false

  constructor(world: World) {
    this.#world = world
  }

  /** Call this while there are no faults. Returns a function that resolves once the clients have stopped. */
  async start(): Promise<() => Promise<unknown>> {
    const world = this.#world
    const created = await request(world, world.random.pick(world.ready), 'create the bucket', async (api, options) => {
      await api.accounts.create(ACCOUNT, {}, { ...options, by: { user: 'operator', address: undefined } })
      await bucketsOf(api).create(BUCKET, options)
    })
    if (created === undefined) world.violate('failure', 'the bucket was not created')
    const current = [this.#newObject(), this.#newPin()]
    const running = Array.from({ length: CLIENTS }, async () => {
      while (!this.#isOver) {
        const which = world.random.int(0, 1)
        const key = current[which] ?? this.#newObject()
        if (++key.started === CALLS_PER_KEY) current[which] = which === 0 ? this.#newObject() : this.#newPin()
        const call = this.#call(key, world.random.chance(0.45) ? key.read : key.someWrite())
        // A client gives up on a slow peer, so that others keep writing while its request is in doubt.
        await Promise.race([call, world.sleep(3 * SECOND)])
        await world.sleep(world.random.int(0, 2 * SECOND))
      }
    })
    return () => {
      this.#isOver = true
      return Promise.all(running)
    }
  }

  /** Call this once the faults and the requests have ended. */
  async check(): Promise<void> {
    const world = this.#world
    for (const key of this.#keys) {
      if (!(await this.#call(key, key.read))) world.violate('linearizability', `${key.name} cannot be read in the end`)
      world.count('checkedHistories')
      if (isLinearizable(key.calls)) continue
      const calls = key.calls.toSorted((a, b) => a.startedAt - b.startedAt)
      const history = calls.map(({ label, startedAt, endedAt }) => `${label} [${startedAt}, ${endedAt}]`)
      world.violate('linearizability', `no order explains the calls of ${key.name}: ${history.join('; ')}`)
    }
  }

  /** Sends a request to any peer, and records it. Returns whether the reply said something about the key. */
  async #call({ name, calls }: Key, { label, send, effect, refusals }: Operation): Promise<boolean> {
    const world = this.#world
    if (world.ready.length === 0) return false
    const host = world.random.pick(world.ready)
    world.trace(`> ${label} ${name} through ${host.name}`)
    const startedAt = this.#events++
    let code: ErrorCode | undefined
    const reply = await request(world, host, `${label} ${name}`, (api, options) =>
      send(api, options).catch((err: unknown) => {
        if (isClusterError(err)) code = err.code
        throw err
      }),
    )
    const record = (result: string, explained: Effect, endedAt = this.#events++) => {
      world.trace(`< ${label} ${name} through ${host.name}: ${result}`)
      calls.push({ label: `${label}: ${result}`, startedAt, endedAt, ...explained })
    }
    const admits = code && refusals[code]
    if (reply !== undefined) record(reply.value ?? 'done', effect ?? { admits: (value) => value === reply.value })
    else if (admits) record(`${code}`, { admits })
    // Without a code, the peer has exited or the client has given up.
    else if (effect !== undefined && (code ?? 'UNKNOWN_OUTCOME') === 'UNKNOWN_OUTCOME') {
      world.count('unknownOutcomes')
      record('unknown', effect, Infinity)
    }
    return reply !== undefined || admits !== undefined
  }

  #newObject(): Key {
    const name = { bucket: BUCKET, key: `object${this.#keys.length}` }
    const put = (isCreation: boolean): Operation => {
      const value = `v${this.#values++}`
      const body = () => ({
        chunks: ReadableStream.from([Buffer.from(value)]),
        digests: () => ({ etag: hash('md5', value) }),
      })
      return {
        label: `${isCreation ? 'create' : 'put'} ${value}`,
        send: async (api, options) =>
          void (await bucketsOf(api).put(name, body(), { ...options, ...(isCreation && { ifNoneMatch: ['*'] }) })),
        effect: { admits: isCreation ? isAbsent : always, writes: { value } },
        refusals: { CONDITION_FAILED: (found) => isCreation && !isAbsent(found) },
      }
    }
    const remove: Operation = {
      label: 'delete',
      async send(api, options) {
        const [error] = await bucketsOf(api).delete(BUCKET, [name], options)
        if (error !== undefined) throw error
      },
      effect: { admits: always, writes: { value: undefined } },
      refusals: {},
    }
    const read: Operation['send'] = async (api, options) => {
      const buckets = bucketsOf(api)
      return String(await buffer(buckets.read(await buckets.object(name, options), undefined, options)))
    }
    return this.#add({
      name: name.key,
      read: { label: 'get', send: read, refusals: { OBJECT_NOT_FOUND: isAbsent } },
      someWrite: () => this.#world.random.pick([() => put(false), () => put(true), () => remove])(),
    })
  }

  #newPin(): Key {
    const world = this.#world
    const { cid, blocks } = world.newDag(1)
    for (const { ipfs } of world.hosts) for (const block of blocks) ipfs.store(block)
    const refusals = { PIN_NOT_FOUND: isAbsent }
    const pin = (): Operation => {
      const value = `v${this.#values++}`
      return {
        label: `pin ${value}`,
        send: async (api, options) => void (await api.pin(pinOf(cid, { metadata: { value } }), options)),
        effect: { admits: always, writes: { value } },
        refusals: {},
      }
    }
    const unpin: Operation = {
      label: 'unpin',
      send: async (api, options) => void (await api.unpin(cid, options)),
      effect: { admits: always, writes: { value: undefined } },
      refusals,
    }
    const read: Operation['send'] = async (api, options) => {
      await api.readBarrier(options)
      return (await api.pinGet(cid, options)).metadata.value
    }
    return this.#add({
      name: cid,
      read: { label: 'get', send: read, refusals },
      someWrite: () => (world.random.chance(0.6) ? pin() : unpin),
    })
  }

  #add(parts: Omit<Key, 'calls' | 'started'>): Key {
    const key = { ...parts, calls: [], started: 0 }
    this.#keys.push(key)
    return key
  }
}

function bucketsOf(api: ClusterApi): BucketApi {
  if (api.viewOf === undefined) throw new TypeError('the cluster has no accounts')
  return api.viewOf(ACCOUNT, SCOPES).buckets
}
