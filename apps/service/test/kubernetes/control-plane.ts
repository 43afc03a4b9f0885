import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { eventually } from '@cluster/testkit'
import { ROOT } from './chart.ts'

async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'))
  await Promise.all(servers.map((server) => once(server, 'listening')))
  const ports = servers.map((server) => (server.address() as AddressInfo).port)
  await Promise.all(servers.map((server) => once(server.close(), 'close')))
  return ports
}

/** etcd, the API server and the controllers of Kubernetes, on loopback. There are no nodes. */
export class ControlPlane {
  readonly #folder = mkdtempSync(join(tmpdir(), 'kubernetes-'))
  readonly #token = randomUUID()
  readonly #processes: ChildProcess[] = []
  #server = ''

  async start({ serviceRange = '10.96.0.0/16', featureGates = '' } = {}): Promise<void> {
    const file = (name: string) => join(this.#folder, name)
    const [store, storePeers, port] = await freePorts(3)
    this.#server = `https://127.0.0.1:${port}`
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
    writeFileSync(file('key'), privateKey.export({ type: 'pkcs1', format: 'pem' }))
    writeFileSync(file('tokens'), `${this.#token},admin,admin,system:masters\n`)
    this.#run('etcd', {
      'data-dir': file('store'),
      'listen-client-urls': `http://127.0.0.1:${store}`,
      'advertise-client-urls': `http://127.0.0.1:${store}`,
      'listen-peer-urls': `http://127.0.0.1:${storePeers}`,
      'unsafe-no-fsync': true,
    })
    this.#run('kube-apiserver', {
      'etcd-servers': `http://127.0.0.1:${store}`,
      'bind-address': '127.0.0.1',
      'advertise-address': serviceRange.includes(':') ? '::1' : '127.0.0.1',
      'endpoint-reconciler-type': 'none',
      'secure-port': `${port}`,
      'cert-dir': this.#folder,
      'token-auth-file': file('tokens'),
      'service-account-issuer': this.#server,
      'service-account-key-file': file('key'),
      'service-account-signing-key-file': file('key'),
      'service-cluster-ip-range': serviceRange,
      'disable-admission-plugins': 'ServiceAccount',
      'feature-gates': featureGates,
    })
    await eventually(() => this.api('GET', '/readyz'), { timeoutMs: 120_000, intervalMs: 250 }).catch((cause) => {
      throw new Error(readFileSync(file('kube-apiserver.log'), 'utf8').slice(-2_000), { cause })
    })
    this.#run('kube-controller-manager', {
      kubeconfig: this.#kubeconfig('default'),
      controllers: 'statefulset,garbagecollector,endpoint',
      'leader-elect': false,
      'secure-port': '0',
      'feature-gates': featureGates,
    })
  }

  async stop(): Promise<void> {
    for (const child of this.#processes) if (child.kill('SIGKILL')) await once(child, 'exit')
    rmSync(this.#folder, { recursive: true })
  }

  /** Returns the body of the response. Rejects unless the request succeeds. */
  async api(method: string, path: string, body?: object): Promise<string> {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    const json = JSON.stringify(body) ?? ''
    const headers = {
      authorization: `Bearer ${this.#token}`,
      'content-type': type,
      'content-length': Buffer.byteLength(json),
    }
    const ca = readFileSync(join(this.#folder, 'apiserver.crt'))
    const response = await new Promise<IncomingMessage>((resolve, reject) =>
      request(`${this.#server}${path}`, { method, headers, ca }, resolve).on('error', reject).end(json),
    )
    const reply = await text(response)
    if ((response.statusCode ?? 500) >= 300) throw Object.assign(new Error(reply), { status: response.statusCode })
    return reply
  }

  /** Runs a command line in the repository, with `helm` and `kubectl` set to this server. */
  async sh(namespace: string, command: string): Promise<string> {
    const env = { PATH: process.env.PATH, HOME: this.#folder, KUBECONFIG: this.#kubeconfig(namespace) }
    return (await promisify(execFile)('sh', ['-ec', command], { cwd: ROOT, env, timeout: 90_000 })).stdout
  }

  #kubeconfig(namespace: string): string {
    const file = join(this.#folder, `${namespace}.kubeconfig`)
    const cluster = { server: this.#server, 'certificate-authority': join(this.#folder, 'apiserver.crt') }
    const config = {
      clusters: [{ name: 'test', cluster }],
      users: [{ name: 'test', user: { token: this.#token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test', namespace } }],
      'current-context': 'test',
    }
    writeFileSync(file, JSON.stringify(config), { mode: 0o600 })
    return file
  }

  #run(program: string, flags: Readonly<Record<string, string | boolean>>): void {
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
    const log = openSync(join(this.#folder, `${program}.log`), 'w')
    this.#processes.push(spawn(program, args, { env: { PATH: process.env.PATH }, stdio: ['ignore', log, log] }))
  }
}
