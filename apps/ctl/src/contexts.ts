import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { homeFolder } from '@cluster/cli'
import { errorText } from '@cluster/interface'
import { decodeLossy, decodeText } from '@cluster/runtime/text'
import { ClientError } from './client-error.ts'

/** The global flags that a context stores, with their types. */
export const CONTEXT_FLAGS = {
  host: 'string',
  secret: 'string',
  'basic-auth': 'string',
  token: 'string',
  account: 'string',
  https: 'boolean',
  'no-check-certificate': 'boolean',
  'force-http': 'boolean',
} as const

type Flags = typeof CONTEXT_FLAGS
export type Context = { readonly [Name in keyof Flags]?: Flags[Name] extends 'string' ? string : boolean }

/** The context that stores nothing, and so selects the local peer. */
export const DEFAULT_CONTEXT = 'default'

const TYPES: ReadonlyMap<string, string> = new Map(Object.entries(CONTEXT_FLAGS))
const NAME = /^[a-z0-9][\w.-]{0,63}$/i

const isContext = (value: unknown): value is Context =>
  value instanceof Object &&
  'host' in value &&
  value.host !== '' &&
  Object.entries(value).every(([key, each]) => typeof each === TYPES.get(key))

/** Named connection settings. Each has a file of its own, so concurrent changes cannot overwrite each other. */
export class Contexts {
  readonly #folder: string
  readonly #currentFile: string

  constructor(env: Readonly<Record<string, string | undefined>> = process.env) {
    const root = join(env.XDG_CONFIG_HOME || join(homeFolder(env), '.config'), 'ipfs-cluster-ctl')
    this.#folder = join(root, 'contexts')
    this.#currentFile = join(root, 'current-context')
  }

  /** Not validated, so that a damaged selection can still be listed and replaced. */
  get current(): string {
    return existsSync(this.#currentFile) ? decodeLossy(readFileSync(this.#currentFile)).trim() : DEFAULT_CONTEXT
  }

  names(): readonly string[] {
    const files = existsSync(this.#folder) ? readdirSync(this.#folder) : []
    const stored = files.filter((file) => file.endsWith('.json')).map((file) => file.slice(0, -'.json'.length))
    return [DEFAULT_CONTEXT, ...stored.filter((name) => NAME.test(name)).sort()]
  }

  /** Throws ClientError. An unknown context is never replaced by the default, which is another cluster. */
  get(name: string): Context {
    if (name === DEFAULT_CONTEXT) return {}
    const file = this.#existingFile(name)
    try {
      const value: unknown = JSON.parse(decodeText(readFileSync(file)))
      if (isContext(value)) return value
      throw new Error(`expected an object with "host", and no keys but ${Object.keys(CONTEXT_FLAGS).join(', ')}`)
    } catch (err) {
      // The message of a syntax error quotes the file, which may hold a password.
      const why = err instanceof SyntaxError ? 'not valid JSON in UTF-8 or UTF-16' : errorText(err)
      throw new ClientError(`reading ${file}`, `${why}. Fix: replace it with "context set ${name}"`)
    }
  }

  async set(name: string, context: Context): Promise<void> {
    await write(this.#fileOf(name), `${JSON.stringify(context, undefined, 2)}\n`)
  }

  async use(name: string): Promise<void> {
    this.get(name)
    await write(this.#currentFile, `${name}\n`)
  }

  remove(name: string): void {
    const file = this.#existingFile(name)
    if (name === this.current)
      throw new ClientError('', `"${name}" is the current context. Fix: select another with "context use"`)
    rmSync(file)
  }

  #existingFile(name: string): string {
    const file = this.#fileOf(name)
    if (existsSync(file)) return file
    throw new ClientError('', `there is no context "${name}". Fix: use one of ${this.names().join(', ')}`)
  }

  #fileOf(name: string): string {
    if (name === DEFAULT_CONTEXT) throw new ClientError('', `the context "${name}" cannot be changed`)
    if (!NAME.test(name) && name === this.current)
      throw new ClientError(`reading ${this.#currentFile}`, 'not the name of a context. Fix: run "context use NAME"')
    if (!NAME.test(name))
      throw new ClientError('', `invalid context name "${name}". Fix: use up to 64 letters, digits, ".", "_" and "-"`)
    return join(this.#folder, `${name}.json`)
  }
}

async function write(file: string, content: string): Promise<void> {
  const { makeFolder, onDisk, writeDurably } = await import('@cluster/runtime/files')
  await onDisk(file, async () => {
    await makeFolder(dirname(file))
    await writeDurably(file, content, 0o600)
  })
}
