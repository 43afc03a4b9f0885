import { createHash } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { errorText, isCommonCid } from '@cluster/interface'
import { CarBlockIterator } from '@ipld/car'
import type { CID } from 'multiformats/cid'
import type { FakeRepo } from './fake-kubo-repo.ts'
import { FAKES, linksOf, parse, textOf } from './fake-kubo-repo.ts'
import { knownBlock } from './known-blocks.ts'
import { partsOf } from './multipart.ts'

export interface FakeCall {
  request: IncomingMessage
  response: ServerResponse
  command: string
  args: URLSearchParams
  fault: FakeFault | undefined
}

/** Node's hash algorithm names, by multihash code. */
const HASHES: Readonly<Record<number, string>> = { 18: 'sha256', 19: 'sha512' }

/**
 * Implements Kubo's RPC commands. Each command yields objects or bytes. If a command throws before it has yielded
 * anything, the response has status 500.
 */
export class FakeKuboCommands {
  readonly #kubo: KuboState
  readonly #progressEveryMs: number

  constructor(kubo: KuboState, progressEveryMs: number) {
    this.#kubo = kubo
    this.#progressEveryMs = progressEveryMs
  }

  run(call: FakeCall): void {
    const output = this.#outputOf(call)
    if (output === undefined) call.response.writeHead(404, { 'content-type': 'text/plain' }).end('404 page not found\n')
    else void new ResponseWriter(call).write(output)
  }

  #outputOf({ command, args, request, response }: FakeCall): Output | undefined {
    const { repo, config } = this.#kubo
    const arg = args.get('arg') ?? ''
    switch (command) {
      case 'id':
        return one({ ID: repo.peerId, Addresses: [this.#kubo.swarmAddress], AgentVersion: 'kubo/0.43.1' })
      case 'version':
        return one({ Version: this.#kubo.version, Commit: '', Repo: '18', System: 'amd64/linux', Golang: 'go1.26.8' })
      case 'config/show':
        return one(config)
      case 'repo/stat':
        return one({ RepoSize: Number(repo.size), StorageMax: Number(repo.storageMax), NumObjects: 0 })
      case 'repo/gc':
        return repo.collect().map((cid) => ({ Key: { '/': textOf(cid) } }))
      case 'swarm/peers':
        return one({ Peers: repo.peers.size === 0 ? null : [...repo.peers].map(({ peerId }) => ({ Peer: peerId })) })
      case 'swarm/peering/add':
        for (const address of args.getAll('arg')) this.#kubo.peeredWith.add(address.replace(/.*\/p2p\//, ''))
        return one({ ID: arg, Status: 'success' })
      case 'swarm/peering/rm':
        for (const node of args.getAll('arg')) this.#kubo.peeredWith.delete(node)
        return one({ ID: arg, Status: 'success' })
      case 'swarm/peering/ls':
        return one({ Peers: [...this.#kubo.peeredWith].map((ID) => ({ ID, Addrs: [] })) })
      case 'swarm/connect':
        return this.#connect(arg)
      case 'resolve':
        return this.#resolve(arg)
      case 'name/resolve':
        return this.#nameResolve(arg)
      case 'pin/ls':
        return this.#pinLs(args)
      case 'pin/add':
        if (this.#minor >= 26)
          for (const cid of args.getAll('arg')) repo.pinNames.set(canonical(cid), args.get('name') ?? '')
        if (args.get('offline') === 'true' && args.get('recursive') !== 'false')
          return this.#pinLocal(args.getAll('arg'))
        return this.#pinAdd(arg, args.get('recursive') !== 'false', response)
      case 'refs':
        return args.get('max-depth') === '0' && repo.local(parse(arg)) !== undefined ? [] : this.#refs(arg)
      case 'pin/update':
        return this.#pinUpdate(args.getAll('arg'), response)
      case 'pin/rm':
        return this.#pinRm(arg)
      case 'dag/import':
        return this.#dagImport(request)
      case 'block/stat':
        return this.#blockStat(arg)
      case 'block/get':
        return args.get('offline') === 'true' ? this.#blockGetOffline(arg) : this.#blockGet(arg, response)
      default:
        return undefined
    }
  }

  *#connect(address: string): Generator<unknown> {
    const id = address.split('/p2p/')[1] ?? ''
    const other = FAKES.get(id)
    if (other === undefined || other === this.#kubo.repo)
      throw new Error(`connect ${id} failure: failed to dial: all dials failed`)
    this.#kubo.repo.peers.add(other)
    other.peers.add(this.#kubo.repo)
    yield { Strings: [`connect ${id} success`] }
  }

  *#nameResolve(path: string): Generator<unknown> {
    const cid = this.#kubo.repo.names.get(path.replace('/ipns/', ''))
    if (cid === undefined) throw new Error(`could not resolve name: ${path}`)
    yield { Path: `/ipfs/${cid}` }
  }

  *#resolve(path: string): Generator<unknown> {
    const [space, root = '', ...names] = path.split('/').filter((part) => part !== '')
    const start = space === 'ipns' ? this.#kubo.repo.names.get(root) : root
    if (start === undefined) throw new Error(`could not resolve name: ${root}`)
    let cid = parse(start)
    for (const name of names) {
      const data = this.#kubo.repo.fetch(cid)
      const link = data === undefined ? undefined : linksOf(cid, data).find((link) => link.name === name)
      if (link === undefined) throw new Error(`no link named "${name}" under ${textOf(cid)}`)
      cid = link.cid
    }
    yield { Path: `/ipfs/${textOf(cid)}` }
  }

  *#pinLs(args: URLSearchParams): Generator<unknown> {
    const { pins, pinNames } = this.#kubo.repo
    const type = args.get('type')
    const cids = args.getAll('arg')
    const showsNames = args.get('names') === 'true' && this.#minor >= (cids.length === 0 ? 26 : 38)
    const nameOf = (cid: string) => (showsNames ? pinNames.get(cid) || undefined : undefined)
    for (const arg of cids.length === 0 ? pins.candidates(type) : cids) {
      const Cid = cids.length === 0 ? arg : canonical(arg)
      const Type = pins.get(Cid)
      if (Type !== undefined && (type === 'all' || Type === type)) yield { Cid, Type, Name: nameOf(Cid) }
      // Throw a string rather than an Error: benchmarks look up every new pin, and capturing a stack trace would cost
      // more than the rest of the response.
      else if (cids.length > 0) throw `path '${arg}' is not pinned`
    }
  }

  get #minor(): number {
    return Number(this.#kubo.version.split('.')[1])
  }

  /** Pins the CIDs recursively, in order. Fails at the first CID with a missing block; the earlier CIDs stay pinned. */
  #pinLocal(args: readonly string[]): Output {
    const { repo, contents } = this.#kubo
    const texts: string[] = []
    for (const text of args.map(canonical)) {
      const missing = contents.has(text) ? text : repo.missing(text)
      if (missing !== undefined) {
        return fails(`pin: block was not found locally (offline): ipld: could not find ${missing}`)
      }
      repo.pins.set(text, 'recursive')
      texts.push(text)
    }
    return [{ Progress: texts.length }, { Pins: texts }]
  }

  /** A reduced `refs` command, which reports only a missing block of the DAG, if there is one. */
  *#refs(arg: string): Generator<unknown> {
    const { repo, contents } = this.#kubo
    const missing = contents.has(arg) ? arg : repo.missing(canonical(arg))
    if (missing !== undefined) yield { Ref: '', Err: `ipld: could not find ${missing}` }
  }

  #pinAdd(arg: string, recursive: boolean, response: ServerResponse): Output {
    const { pins } = this.#kubo.repo
    const text = canonical(arg)
    if (!recursive && pins.get(text) === 'recursive') return fails(`pin: ${text} already pinned recursively`)
    const finish = () => pins.set(text, recursive ? 'recursive' : 'direct')
    // Fast path for most pins, which completes without yielding to the event loop.
    if (!this.#kubo.contents.has(text) && this.#kubo.repo.everythingExists) {
      finish()
      return [{ Progress: 1 }, { Pins: [text] }]
    }
    return this.#slowPin(parse(text), recursive, finish, response)
  }

  async *#slowPin(cid: CID, recursive: boolean, finish: () => void, response: ServerResponse): AsyncGenerator<unknown> {
    const text = textOf(cid)
    let blocks = 0
    const content = this.#kubo.contents.get(text)
    const first = content === undefined ? 0 : content.type === 'slow' ? content.blocks : (content.afterBlocks ?? 0)
    const pause = content?.type === 'slow' ? content.everyMs : 0
    for (; blocks < first; blocks++) {
      yield { Progress: blocks + 1 }
      await this.#wait(pause, response)
    }
    if (content?.type === 'broken') throw new Error(content.message)
    while (this.#kubo.contents.get(text)?.type === 'missing') {
      yield blocks === 0 ? {} : { Progress: blocks }
      if (await this.#wait(this.#progressEveryMs, response)) return
    }
    const waiting = [cid]
    for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
      let data = this.#kubo.repo.fetch(next)
      while (data === undefined) {
        yield blocks === 0 ? {} : { Progress: blocks }
        if (await this.#wait(this.#progressEveryMs, response)) return
        data = this.#kubo.repo.fetch(next)
      }
      blocks++
      if (recursive) waiting.push(...linksOf(next, data).map((link) => link.cid))
    }
    yield { Progress: blocks }
    finish()
    yield { Pins: [text] }
  }

  async *#pinUpdate([from = '', to = '']: string[], response: ServerResponse): AsyncGenerator<unknown> {
    if (this.#kubo.repo.pins.get(textOf(parse(from))) !== 'recursive') {
      throw new Error("'from' cid was not recursively pinned already")
    }
    const cid = parse(to)
    for await (const _ of this.#slowPin(cid, true, () => {}, response));
    if (response.destroyed) return
    const { pins, pinNames } = this.#kubo.repo
    pins.set(textOf(cid), 'recursive')
    pinNames.set(textOf(cid), pinNames.get(textOf(parse(from))) ?? '')
    yield { Pins: [from, to] }
  }

  *#pinRm(arg: string): Generator<unknown> {
    const text = textOf(parse(arg))
    if (!this.#kubo.repo.pins.delete(text)) throw new Error('not pinned or pinned indirectly')
    this.#kubo.repo.pinNames.delete(text)
    yield { Pins: [text] }
  }

  async *#dagImport(request: IncomingMessage): AsyncGenerator<unknown> {
    let count = 0
    const roots: CID[] = []
    for await (const part of partsOf(request)) {
      const car = await CarBlockIterator.fromIterable(part)
      roots.push(...(await car.getRoots()))
      for await (const { cid, bytes } of car) {
        count++
        // Kubo counts a block with an identity CID, but does not store it.
        if (cid.multihash.code === 0) continue
        const found = createHash(HASHES[cid.multihash.code] ?? '')
          .update(bytes)
          .digest()
        if (!found.equals(cid.multihash.digest)) throw new Error(`mismatch in content integrity: ${textOf(cid)}`)
        this.#kubo.repo.put(cid, bytes)
      }
    }
    for (const root of roots) {
      this.#kubo.repo.pins.set(textOf(root), 'recursive')
      yield { Root: { Cid: { '/': textOf(root) }, PinErrorMsg: '' } }
    }
    yield { Stats: { BlockCount: count } }
  }

  *#blockStat(arg: string): Generator<unknown> {
    const { repo, contents } = this.#kubo
    const data = repo.local(parse(arg))
    if (contents.has(arg) || (data === undefined && !repo.everythingExists))
      throw new Error(`block was not found locally (offline): ipld: could not find ${arg}`)
    yield { Key: arg, Size: data?.length ?? 0 }
  }

  *#blockGetOffline(arg: string): Generator<unknown> {
    const { repo, contents } = this.#kubo
    const isPretended = repo.everythingExists && !contents.has(arg)
    const data = repo.local(parse(arg)) ?? (isPretended ? knownBlock(arg) : undefined)
    if (data === undefined && isPretended) throw new Error('this fake only pretends to have blocks')
    if (data === undefined) throw new Error(`block was not found locally (offline): ipld: could not find ${arg}`)
    yield data
  }

  async *#blockGet(arg: string, response: ServerResponse): AsyncGenerator<unknown> {
    for (;;) {
      const data = this.#kubo.repo.fetch(parse(arg))
      if (data !== undefined) {
        yield data
        return
      }
      if (await this.#wait(this.#progressEveryMs, response)) return
    }
  }

  /** Returns true if the client disconnected during the wait. */
  async #wait(ms: number, response: ServerResponse): Promise<boolean> {
    if (ms > 0) await new Promise((resolve) => setTimeout(resolve, ms))
    return response.destroyed
  }
}

type Output = Iterable<unknown> | AsyncIterable<unknown>

const one = (value: unknown): unknown[] => [value]
const fails = (message: string): Output => ({
  [Symbol.iterator]: () => {
    throw new Error(message)
  },
})

/** Output lines are buffered up to this many bytes and sent together, as Kubo's buffered writer does. */
const BUFFER = 32 * 1024

/**
 * Writes a command's output as Kubo does, with one object per line. An error is sent as a 500 response, or in an HTTP
 * trailer if output has already started.
 */
class ResponseWriter {
  readonly #call: FakeCall
  #objects = 0
  #lines = ''

  constructor(call: FakeCall) {
    this.#call = call
  }

  async write(output: Output): Promise<void> {
    const { response } = this.#call
    try {
      if (Symbol.iterator in output) {
        for (const value of output) if (this.#cutBefore(value)) return
      } else {
        for await (const value of output) {
          if (this.#cutBefore(value)) return
          this.#flush()
          if (response.writableNeedDrain) await drained(response)
        }
      }
      this.#end()
    } catch (err) {
      this.#fail(errorText(err))
    }
  }

  #cutBefore(value: unknown): boolean {
    const { response, fault } = this.#call
    if (response.destroyed) return true
    if (fault?.type === 'cut' && this.#objects >= fault.after) {
      if (fault.how === 'quietly') this.#end()
      else if (fault.how === 'reset') this.#reset()
      else this.#fail(fault.how.trailer)
      return true
    }
    this.#objects++
    if (value instanceof Uint8Array) {
      this.#head('application/vnd.ipld.raw')
      response.write(value)
    } else {
      this.#lines += `${JSON.stringify(value)}\n`
      if (this.#lines.length >= BUFFER) this.#flush()
    }
    return false
  }

  #head(contentType: string): void {
    const { response } = this.#call
    if (response.headersSent) return
    response.writeHead(200, { 'content-type': contentType, trailer: 'X-Stream-Error' })
  }

  #flush(): void {
    if (this.#lines === '') return
    this.#head('application/json')
    this.#call.response.write(this.#lines)
    this.#lines = ''
  }

  #end(): void {
    this.#flush()
    this.#head('application/json')
    this.#call.response.end()
  }

  #reset(): void {
    const { response } = this.#call
    this.#flush()
    this.#head('application/json')
    response.flushHeaders()
    setImmediate(() => response.socket?.destroy())
  }

  #fail(message: string): void {
    const { response } = this.#call
    this.#flush()
    if (response.headersSent) {
      response.addTrailers({ 'X-Stream-Error': message })
      response.end()
    } else {
      const body = `${JSON.stringify({ Message: message, Code: 0, Type: 'error' })}\n`
      response.writeHead(500, { 'content-type': 'application/json' }).end(body)
    }
  }
}

/** Skips parsing for the usual CIDs. In a benchmark, it would take more CPU time than the rest of a pin. */
const canonical = (cid: string): string => (isCommonCid(cid) ? cid : textOf(parse(cid)))

const drained = (response: ServerResponse): Promise<void> =>
  new Promise((resolve) => {
    response.once('drain', () => resolve()).once('close', () => resolve())
  })

/** A fault to inject into a command. */
export type FakeFault =
  /** The request never gets a response. */
  | { type: 'hang' }
  /** The request gets this response. */
  | { type: 'answer'; status: number; body: string; contentType?: string }
  /** The response stops after `after` objects: silently, with an X-Stream-Error trailer, or by a connection reset. */
  | { type: 'cut'; after: number; how: 'quietly' | 'reset' | { trailer: string } }

/** How pinning a given CID behaves. All other CIDs are pinned immediately. */
export type FakeContent =
  /** The rest of the content is unavailable, so the pin stalls until the request is cancelled. */
  | { type: 'missing'; afterBlocks?: number }
  | { type: 'slow'; blocks: number; everyMs: number }
  | { type: 'broken'; message: string; afterBlocks?: number }

/** The state of a `FakeKubo` that its commands read and change. */
interface KuboState {
  readonly repo: FakeRepo
  readonly version: string
  readonly config: Record<string, unknown>
  readonly swarmAddress: string
  readonly peeredWith: Set<string>
  readonly contents: ReadonlyMap<string, FakeContent>
}
