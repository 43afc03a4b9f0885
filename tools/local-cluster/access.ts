import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import type { PeerPlan } from './plan.ts'

export const shellWord = (text: string): string =>
  /^[\w.:/-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`

/**
 * The credentials of the local cluster, in a file for the shell. The first account ends anonymous access, so a cluster
 * gets an administrator's password together with that account, and keeps it for later starts.
 */
export class Access {
  readonly file: string
  readonly #peer: PeerPlan
  #variables: Readonly<Record<string, string | undefined>>

  constructor(data: string, peer: PeerPlan) {
    this.file = join(data, 'env')
    this.#peer = peer
    this.#variables = existsSync(this.file) ? parseEnv(readFileSync(this.file, 'utf8')) : {}
    // The ports may differ from those of the last start.
    if (this.login !== undefined) this.#save({})
  }

  /** `USER:PASSWORD`, unless the cluster serves its user without credentials. */
  get login(): string | undefined {
    return this.#variables.CLUSTER_CREDENTIALS
  }

  /** The account whose S3 key is in the file. */
  get account(): string | undefined {
    return this.#variables.S3_ACCOUNT
  }

  requireLogin(): void {
    if (this.login === undefined) this.#save({ CLUSTER_CREDENTIALS: `admin:${randomBytes(12).toString('hex')}` })
  }

  /** Calls the REST API of a peer as the administrator. */
  call({ rest }: PeerPlan, path: string, body?: object): Promise<Response> {
    const headers = this.login === undefined ? {} : { authorization: `Basic ${btoa(this.login)}` }
    const post = body && { method: 'POST', body: JSON.stringify(body) }
    return fetch(`http://127.0.0.1:${rest}${path}`, { headers, ...post })
  }

  /** Creates the account and an S3 key, unless the file has one for it. */
  async addKey(account: string): Promise<void> {
    if (this.account === account) return
    const created = await this.call(this.#peer, '/accounts', { name: account })
    if (created.headers.get('x-cluster-error') !== 'ACCOUNT_EXISTS') await fieldsOf(created)
    const wanted = { account, scopes: ['read', 'pin', 'unpin', 'add'], label: 'pnpm start' }
    const key = await fieldsOf(await this.call(this.#peer, '/tokens/s3', wanted))
    this.#save({
      S3_ACCOUNT: account,
      AWS_ACCESS_KEY_ID: key.access_key_id,
      AWS_SECRET_ACCESS_KEY: key.secret_access_key,
    })
  }

  #save(changes: Readonly<Record<string, string | undefined>>): void {
    this.#variables = {
      ...this.#variables,
      IPFS_CLUSTER_HOST: `http://127.0.0.1:${this.#peer.rest}`,
      AWS_ENDPOINT_URL: `http://127.0.0.1:${this.#peer.s3}`,
      AWS_REGION: 'us-east-1',
      ...changes,
    }
    const lines = Object.entries(this.#variables).map(([name, value = '']) => `export ${name}=${shellWord(value)}\n`)
    writeFileSync(this.file, lines.join(''), { mode: 0o600 })
  }
}

async function fieldsOf(response: Response): Promise<Readonly<Record<string, string | undefined>>> {
  const fields: Record<string, string> = JSON.parse(await response.text())
  if (!response.ok) throw new Error(fields.message)
  return fields
}
