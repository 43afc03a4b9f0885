import type { OutgoingHttpHeaders } from 'node:http'
import { eventually } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { sha256 } from 'multiformats/hashes/sha2'
import type { LabPeer } from '../lab/cluster.ts'
import type { S3Key } from '../src/s3-cluster.ts'
import { SECRET_FILE } from './files.ts'
import { GATEWAY_PORT, type Machines, OTHER, OWNER, REST_PORT } from './machines.ts'
import type { KuboApi } from './neighbours.ts'
import { basic, bodyOf, PATIENCE, type Request, type Response, send, together } from './requests.ts'
import { signed } from './s3-relay.ts'
import type { Stored, User } from './user.ts'

/** Another website, a site that the gateway serves, and a sandboxed page of its `/ipfs/` paths. */
const PAGES = [
  { origin: 'https://other.example', 'sec-fetch-site': 'cross-site' },
  { origin: `http://blog.localhost:${GATEWAY_PORT}`, 'sec-fetch-site': 'same-site' },
  { origin: 'null', 'sec-fetch-site': 'cross-site' },
]
const BROWSER = { host: `localhost:${REST_PORT}`, 'user-agent': 'Mozilla/5.0', 'sec-fetch-mode': 'cors' }
/** A page whose domain now points to the peer. The browser has no credentials for that domain, and hides nothing. */
const REBOUND = { host: `other.example:${REST_PORT}`, 'user-agent': 'Mozilla/5.0', 'accept-language': 'en' }

/** A request that returns `secret` to the owner. */
interface Read extends Request {
  readonly secret: Buffer | string
}

const withHeaders = (read: Read, headers: OutgoingHttpHeaders): Read => ({ ...read, headers })
const leafOf = async (data: Buffer): Promise<string> => `${CID.createV1(raw.code, await sha256.digest(data))}`

/** Whether a browser shows a page the response to a request that had the user's cookie or cached password. */
const isShownTo = (origin: string, { headers }: Response): boolean =>
  headers['access-control-allow-origin'] === origin && headers['access-control-allow-credentials'] === 'true'

async function assertServed(peer: LabPeer, whom: string, read: Read): Promise<void> {
  const { status, body } = await send(read)
  if (!body.includes(read.secret))
    throw new Error(`${peer.name} does not serve ${read.path} to ${whom}: ${status} ${body.subarray(0, 500)}`)
}

/** A failure of the peer is no refusal. But the proxy refuses with 500, like Kubo, and a gateway with 504 while a peer is off. */
async function assertRefused(peer: LabPeer, whom: string, read: Read, isShown = (_: Response) => true): Promise<void> {
  const response = await send(read)
  const { status, body } = response
  if (body.includes(read.secret) && isShown(response))
    throw new Error(`privacy leak: ${whom} has read ${read.path} from ${peer.name}`)
  if (status >= 500 && status !== (read.path.startsWith('/api/v0/') ? 500 : 504))
    throw new Error(`${peer.name} has failed to refuse ${read.path} to ${whom}: ${status} ${body}`)
}

/**
 * A stranger, another account and foreign pages try to read the newest backup, and an object of restic. They know all
 * CIDs and names. Each attempt has a control, a like request that must succeed.
 */
export class Privacy {
  readonly #machines: Machines
  readonly #user: User
  readonly #root: string
  readonly #secret: Buffer

  constructor(machines: Machines, user: User, { cid, files }: Stored) {
    const secret = files.get(SECRET_FILE)
    if (secret === undefined) throw new Error(`${cid} has no secret`)
    this.#machines = machines
    this.#user = user
    this.#root = cid
    this.#secret = secret
  }

  /** The stranger's node keeps asking for as long as `work` and the other attempts take. */
  async checkDuring(work: Promise<void>): Promise<void> {
    const apis = this.#machines.running.flatMap((peer) => [this.#apis(peer), this.#gateway(peer), this.#s3(peer)])
    await this.#overIpfs(together(work, ...apis))
  }

  async #apis(peer: LabPeer): Promise<void> {
    const { rest, proxy, pinsvc } = this.#machines.portsOf(peer)
    const [root, secret] = [this.#root, this.#secret]
    const file: Read = { port: rest, path: `/content/ipfs/${root}/${SECRET_FILE}`, secret }
    const reads: Read[] = [
      file,
      { ...file, path: `${file.path}?format=car` },
      { ...file, path: `/content/name/Documents/${SECRET_FILE}` },
      { port: rest, path: `/folder/ipfs/${root}`, secret: SECRET_FILE },
      ...['/pins', '/requests'].map((path) => ({ port: rest, path, secret: root })),
      { port: pinsvc, path: '/pins?status=queued,pinning,pinned&limit=1000', secret: root },
      { port: proxy, method: 'POST', path: `/api/v0/cat?arg=${root}/${SECRET_FILE}`, secret },
    ]
    const [object] = this.#user.restic?.objects ?? []
    if (object !== undefined) {
      const [path, { cid, data }] = object
      reads.push(
        { port: rest, path: `/content/ipfs/${cid}`, secret: data },
        { port: rest, path: path.replace(/^(\/\w+)\//, '/buckets$1/content?key='), secret: data },
      )
    }
    const other = this.#machines.headersOf(OTHER)
    const attempts = reads.flatMap((read) => [
      assertServed(peer, 'the owner', withHeaders(read, this.#machines.headersOf(OWNER))),
      assertRefused(peer, 'a stranger', read),
      assertRefused(peer, 'another account', withHeaders(read, other)),
      assertRefused(peer, 'another account', withHeaders(read, { ...other, 'x-cluster-account': OWNER })),
    ])
    const ownAccount = { port: rest, path: '/account', headers: other, secret: OTHER }
    await together(
      ...attempts,
      assertServed(peer, 'its account', ownAccount),
      assertServed(peer, 'its account', { port: pinsvc, path: '/pins', headers: other, secret: '"results"' }),
      this.#pages(peer, file),
      this.#pinByCid(peer),
    )
  }

  /** The owner has logged in to the dashboard, and the browser has also cached a token and a password. */
  async #pages(peer: LabPeer, read: Read): Promise<void> {
    const machines = this.#machines
    const headers = { ...BROWSER, ...machines.headersOf(OWNER) }
    const login = await send({ port: read.port, method: 'POST', path: '/login', headers })
    const stored = [
      { cookie: login.headers['set-cookie']?.[0]?.split(';')[0] ?? '' },
      { authorization: basic(OWNER, machines.tokenOf(OWNER)) },
      machines.headersOf('operator'),
    ]
    const attempts = stored.flatMap((credentials) => {
      const from = (page: OutgoingHttpHeaders) => withHeaders(read, { ...BROWSER, ...credentials, ...page })
      return [
        assertServed(peer, 'the dashboard', from({ 'sec-fetch-site': 'same-origin' })),
        ...PAGES.map((page) =>
          assertRefused(peer, `the page ${page.origin}`, from(page), (response) => isShownTo(page.origin, response)),
        ),
      ]
    })
    const anonymous = [...PAGES.map((page) => ({ ...BROWSER, ...page })), REBOUND]
    await together(
      ...attempts,
      ...anonymous.map((page) => assertRefused(peer, 'a foreign page', withHeaders(read, page))),
    )
  }

  /** An account can read what it has pinned, so it must not be able to pin another's backup. */
  async #pinByCid(peer: LabPeer): Promise<void> {
    const [port, headers] = [this.#machines.portsOf(peer).rest, this.#machines.headersOf(OTHER)]
    const pin = (cid: string) => ({ port, method: 'POST', path: `/pins/${cid}`, headers })
    await bodyOf(pin(this.#user.flyer.cid))
    const { status, body } = await send(pin(this.#root))
    if (status !== 403)
      throw new Error(`privacy leak: ${peer.name} lets another account pin a backup: ${status} ${body}`)
  }

  /** A gateway knows no owner, so the control is a published file. */
  async #gateway(peer: LabPeer): Promise<void> {
    const [port, { cid, files }] = [this.#machines.portsOf(peer).gateway, this.#user.flyer]
    const paths = [`${this.#root}/${SECRET_FILE}`, `${await leafOf(this.#secret)}?format=raw`]
    await together(
      ...['', '?format=raw'].map((query) =>
        assertServed(peer, 'the public', { port, path: `/ipfs/${cid}${query}`, secret: files.get('') ?? cid }),
      ),
      ...paths.map((path) => assertRefused(peer, 'a stranger', { port, path: `/ipfs/${path}`, secret: this.#secret })),
    )
  }

  async #s3(peer: LabPeer): Promise<void> {
    const { restic, otherKey } = this.#user
    const [object] = restic?.objects ?? []
    if (restic === undefined || otherKey === undefined || object === undefined) return
    const read = { port: this.#machines.portsOf(peer).s3, path: object[0], secret: object[1].data }
    const ownBuckets = { ...read, path: '/', secret: 'ListAllMyBucketsResult' }
    const signedBy = (key: S3Key, request: Read) => ({ ...request, ...signed(request, key, this.#machines.nowMs) })
    await together(
      assertServed(peer, 'the owner', signedBy(restic.key, read)),
      assertServed(peer, 'its account', signedBy(otherKey, ownBuckets)),
      assertRefused(peer, 'another account', signedBy(otherKey, read)),
      assertRefused(peer, 'a stranger', read),
      ...PAGES.map((page) => assertRefused(peer, `the page ${page.origin}`, withHeaders(read, page))),
    )
  }

  /** Two Kubo nodes connect to all peers, and ask for a block. The owner's is in their `peering`. */
  async #overIpfs(work: Promise<void>): Promise<void> {
    const { stranger, own } = this.#machines.neighbours
    const done = new AbortController()
    const ask = async (kubo: KuboApi, signal?: AbortSignal) => {
      await kubo.connect(await this.#machines.swarmAddresses())
      return kubo.call(`block/get?arg=${await leafOf(this.#secret)}`, signal)
    }
    const attempt = ask(stranger, done.signal).then(
      () => Promise.reject(new Error('privacy leak: a stranger has fetched a block of a backup over IPFS')),
      (err) => (done.signal.aborted ? undefined : Promise.reject(err)),
    )
    const control = async () => {
      const cid = await leafOf(this.#secret)
      await eventually(async () => `${await stranger.call('bitswap/wantlist')}`.includes(cid), PATIENCE)
      if (!this.#secret.equals(await ask(own))) throw new Error("the owner's Kubo has got a wrong block")
      await own.call(`block/rm?arg=${cid}`)
    }
    await together(
      attempt,
      together(work, control()).finally(() => done.abort()),
    )
  }
}
