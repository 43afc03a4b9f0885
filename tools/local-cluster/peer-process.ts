import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createWriteStream, readFileSync, type WriteStream } from 'node:fs'
import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { PeerPlan } from './plan.ts'

const SERVICE = fileURLToPath(new URL('../../apps/service/bin/ipfs-cluster-service', import.meta.url))
const READY_POLL_MS = 100

const environment = (plan: PeerPlan, extra: Record<string, string> = {}): NodeJS.ProcessEnv => ({
  ...process.env,
  IPFS_CLUSTER_PATH: plan.folder,
  ...extra,
})

/** Writes one peer's configuration, with all its ports on loopback. */
export async function initPeer(plan: PeerPlan, secret: string): Promise<void> {
  await mkdir(plan.folder, { recursive: true, mode: 0o700 })
  const child = spawn(SERVICE, ['init', '--ipfs', 'embedded'], {
    env: environment(plan, {
      CLUSTER_SECRET: secret,
      CLUSTER_PEERNAME: plan.name,
      CLUSTER_LISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${plan.cluster}`,
      CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${plan.rest}`,
      CLUSTER_IPFSPROXY_LISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${plan.proxy}`,
      CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${plan.pinsvc}`,
      CLUSTER_EMBEDDED_LISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${plan.swarm}`,
    }),
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  let errors = ''
  child.stderr?.on('data', (chunk) => {
    errors += chunk
  })
  const [code] = await once(child, 'close')
  if (code !== 0) throw new Error(`cannot set up ${plan.name}: ${errors.trim()}`)
}

export function peerIdOf(plan: PeerPlan): string {
  const { id } = JSON.parse(readFileSync(join(plan.folder, 'identity.json'), 'utf8'))
  return String(id)
}

export const clusterAddress = (plan: PeerPlan): string => `/ip4/127.0.0.1/tcp/${plan.cluster}/p2p/${peerIdOf(plan)}`

/** A running daemon that logs to a file in its directory. */
export class PeerProcess {
  readonly plan: PeerPlan
  readonly logFile: string
  readonly #child: ChildProcess
  readonly #log: WriteStream
  readonly closed: Promise<number | null>

  /** `bootstrap` is the address of an existing member, if this peer needs to join. `login` is `USER:PASSWORD`. */
  constructor(plan: PeerPlan, bootstrap: string | undefined, login: string | undefined) {
    this.plan = plan
    this.logFile = join(plan.folder, 'daemon.log')
    this.#log = createWriteStream(this.logFile, { flags: 'a' })
    this.#child = spawn(SERVICE, ['daemon', ...(bootstrap ? ['--bootstrap', bootstrap] : [])], {
      // Set at each start, so that a cluster from an earlier release gets these listeners too.
      env: environment(plan, {
        CLUSTER_GATEWAY_HTTPLISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${plan.gateway}`,
        CLUSTER_GATEWAY_SERVE: 'published',
        CLUSTER_S3_HTTPLISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${plan.s3}`,
        ...(login !== undefined && { CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: login }),
      }),
      stdio: ['ignore', 'pipe', 'pipe'],
      // Use a separate process group, so Ctrl-C only reaches this program, which then stops the peers gracefully.
      detached: true,
    })
    this.#child.stdout?.pipe(this.#log, { end: false })
    this.#child.stderr?.pipe(this.#log, { end: false })
    this.closed = once(this.#child, 'close').then(([code]) => {
      this.#log.end()
      return code
    })
  }

  get restUrl(): string {
    return `http://127.0.0.1:${this.plan.rest}`
  }

  /** Resolves when the peer reports ready. Rejects with the tail of its log if it exits first. */
  async ready(): Promise<void> {
    for (;;) {
      const exited = await Promise.race([this.closed.then((code) => ({ code })), delay(READY_POLL_MS)])
      if (exited !== undefined)
        throw new Error(`${this.plan.name} exited with code ${exited.code}:\n${await this.#lastLines()}`)
      const response = await fetch(`${this.restUrl}/health/ready`).catch(() => undefined)
      if (response?.ok) return
    }
  }

  stop(): Promise<number | null> {
    this.#child.kill('SIGTERM')
    return this.closed
  }

  async #lastLines(): Promise<string> {
    const text = await readFile(this.logFile, 'utf8')
    return `${text.trimEnd().split('\n').slice(-8).join('\n')}\n(full log: ${this.logFile})`
  }
}

const delay = (ms: number): Promise<undefined> => new Promise((resolve) => setTimeout(() => resolve(undefined), ms))
