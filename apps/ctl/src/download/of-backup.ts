import { ADMIN_ACCOUNT, type PinMarks, type PinRequest, pinMarks } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { type Owner, parseOwner } from '../side-file.ts'
import { isUnknownRoute } from '../unknown-route.ts'

/** With these, a cluster has no named pins, as in crdt mode, or the token may not list them. */
const NEVER_LISTED: readonly unknown[] = ['ACCOUNTS_UNSUPPORTED', 'SCOPE_MISSING']

/** The versions that `save` has made, and in which a path lies. Their permissions are no stranger's. */
export class Backups {
  readonly #client: RestClient
  readonly #path: string
  readonly #named: PinMarks | undefined
  #found: Promise<readonly PinRequest[]> | undefined

  /** `named` has the marks of the version, if the user has named that. The peer is asked once, and only if needed. */
  constructor(client: RestClient, path: string, named: PinMarks | undefined) {
    this.#client = client
    this.#path = path
    this.#named = named
  }

  async exist(): Promise<boolean> {
    return (await this.#versions()).length > 0
  }

  /** The owner of the saved folder or file. Any account can save the same content, so all versions must agree. */
  async owner(): Promise<Owner | undefined> {
    const marks = this.#named ? [this.#named] : (await this.#versions()).map(pinMarks)
    const [text, ...others] = new Set(marks.map(({ savedOwner }) => savedOwner))
    return text === undefined || others.length > 0 ? undefined : parseOwner(text)
  }

  /** Why the owners of files cannot be trusted with setuid and setgid, unless the caller's own `save` has recorded them. */
  async distrust(): Promise<string | undefined> {
    const saved = (await this.#versions()).filter((version) => !pinMarks(version).isEdited)
    if (saved.length === 0) return 'this version is an edit, which records no owners'
    const accounts = new Set(saved.map(({ account }) => account))
    if (accounts.has(ADMIN_ACCOUNT) || accounts.has((await this.#client.whoAmI()).token?.account ?? ADMIN_ACCOUNT))
      return undefined
    return 'the backup is that of an account, which can claim any owner'
  }

  #versions(): Promise<readonly PinRequest[]> {
    this.#found ??= this.#list()
    return this.#found
  }

  async #list(): Promise<readonly PinRequest[]> {
    const [, namespace, cid = ''] = this.#path.split('/')
    if (namespace !== 'ipfs') return []
    try {
      const { requests } = await this.#client.requests({ cids: [cid] })
      return requests.filter((request) => pinMarks(request).savedFrom !== undefined)
    } catch (err) {
      if (isUnknownRoute(err) || (err instanceof RestError && NEVER_LISTED.includes(err.code))) return []
      throw err
    }
  }
}
