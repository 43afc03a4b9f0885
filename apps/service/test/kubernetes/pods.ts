import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { eventually, kuboProgram } from '@cluster/testkit'
import { onTestFinished } from 'vitest'
import { temporaryFolder } from '../folder.ts'
import { SERVICE } from '../program.ts'
import { type Container, ROOT, SECRET, statefulSetOf } from './chart.ts'

/** Creates a network, mount and host name namespace, which lasts until the end of the test. */
async function namespace() {
  const holder = spawn('unshare', ['--net', '--mount', '--uts', 'sh', '-ec', 'ip link set lo up; echo; exec cat'])
  onTestFinished(() => void holder.stdin.end())
  await once(holder.stdout, 'data')
  const enter = ['--target', `${holder.pid}`, '--net', '--mount', '--uts']
  const sh = (script: string) => execFileSync('nsenter', [...enter, 'sh', '-ec', script])
  return { pid: holder.pid, enter, sh }
}

interface PodSetup {
  container: Container
  kubo: Container
  name: string
  ip: string
  root: string
  /** The arguments of nsenter for the pod, and for the node from which requests come. */
  enter: { pod: string[]; node: string[] }
}

/** The containers of one pod. Its volumes are kept when the pod stops. */
export class Pod {
  readonly volume: string
  readonly kuboVolume: string
  log = ''
  kuboLog = ''
  readonly #setup: PodSetup
  readonly #tmp: string
  #process: ChildProcess | undefined
  #kubo: ChildProcess | undefined
  #env: NodeJS.ProcessEnv = {}

  constructor(setup: PodSetup) {
    this.volume = join(setup.root, setup.name)
    this.kuboVolume = `${this.volume}.kubo`
    this.#tmp = `${this.volume}.tmp`
    this.#setup = setup
  }

  /** Starts the peer's container. `replicas` is the current value in the chart's ConfigMap. */
  start({ replicas = 3, secret = SECRET } = {}): void {
    const { container } = this.#setup
    for (const folder of [this.volume, this.#tmp]) mkdirSync(folder, { recursive: true })
    this.log = ''
    this.#env = this.#envOf(container, secret, replicas)
    this.#process = this.#run(container, this.#env, (text) => {
      this.log += text
    })
  }

  /** Starts Kubo's container, and waits for the daemon. */
  async startKubo(secret: Readonly<Record<string, string>>): Promise<void> {
    const { kubo, root } = this.#setup
    if (!existsSync(join(root, 'path/ipfs'))) symlinkSync(await kuboProgram(), join(root, 'path/ipfs'))
    this.kuboLog = ''
    const child = this.#run(kubo, this.#envOf(kubo, secret), (text) => {
      this.kuboLog += text
    })
    this.#kubo = child
    await eventually(() => child.exitCode !== null || this.kuboLog.includes('Daemon is ready'), { timeoutMs: 60_000 })
    if (child.exitCode !== null) throw new Error(`Kubo has exited:\n${this.kuboLog}`)
  }

  #envOf({ env }: Container, secret: Readonly<Record<string, string>>, replicas = 0): NodeJS.ProcessEnv {
    const { name, root } = this.#setup
    const rendered = env.map(({ name: variable, value, valueFrom }) => [
      variable,
      value ??
        (valueFrom?.secretKeyRef
          ? secret[valueFrom.secretKeyRef.key]
          : valueFrom?.configMapKeyRef
            ? `${replicas}`
            : name),
    ])
    const mounts = { IPFS_CLUSTER_PATH: this.volume, IPFS_PATH: this.kuboVolume, HOME: this.#tmp }
    return { ...Object.fromEntries(rendered), ...mounts, PATH: `${root}/path:${process.env.PATH}` }
  }

  #run({ command, args }: Container, env: NodeJS.ProcessEnv, log: (text: string) => void): ChildProcess {
    const child = spawn('nsenter', [...this.#setup.enter.pod, ...command, ...args], { env })
    for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', log)
    return child
  }

  /** Like `kubectl exec`. */
  async exec(command: string): Promise<string> {
    const { enter, kubo } = this.#setup
    const env = { ...this.#envOf(kubo, {}), ...this.#env }
    const script = command.replaceAll('/data/ipfs-cluster', this.volume)
    return (await promisify(execFile)('nsenter', [...enter.pod, 'sh', '-ec', script], { env })).stdout.trim()
  }

  /** A prefix that makes a shell run a command in the peer's container. */
  get execPrefix(): string {
    const variables = Object.entries(this.#env).map(([name, value]) => `${name}=${value}`)
    const words = ['nsenter', ...this.#setup.enter.pod, 'env', '-i', ...variables]
    return words.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(' ')
  }

  /** The exit code of the peer's container, or null while it runs. */
  get exitCode(): number | null {
    return this.#process?.exitCode ?? null
  }

  /** Like `kubectl delete pod`, after which the StatefulSet would create a new one. */
  async stop(): Promise<void> {
    for (const child of [this.#process, this.#kubo]) {
      if (child === undefined || child.exitCode !== null || child.signalCode !== null) continue
      child.kill('SIGTERM')
      await once(child, 'close')
    }
    rmSync(this.#tmp, { recursive: true, force: true })
  }

  async loseVolume(): Promise<void> {
    await this.stop()
    rmSync(this.volume, { recursive: true })
  }

  get id(): string {
    return JSON.parse(readFileSync(join(this.volume, 'identity.json'), 'utf8')).id
  }

  /** Sends a request from outside the pod. Rejects unless it succeeds. */
  async request(port: number, path: string, ...options: string[]): Promise<string> {
    const { enter, ip } = this.#setup
    const curl = [
      'curl',
      '-sS',
      '--fail-with-body',
      '--noproxy',
      '*',
      '--max-time',
      '30',
      ...options,
      `http://${ip}:${port}${path}`,
    ]
    return (await promisify(execFile)('nsenter', [...enter.node, ...curl])).stdout
  }

  rest(path: string, method = 'GET'): Promise<string> {
    return this.request(9094, path, '--request', method, '--user', SECRET.credentials)
  }

  probe(name: 'livenessProbe' | 'readinessProbe'): Promise<string> {
    return this.request(9094, this.#setup.container[name].httpGet.path)
  }

  async passes(name: 'livenessProbe' | 'readinessProbe'): Promise<void> {
    await eventually(() => this.probe(name).then(() => true), { timeoutMs: 60_000, intervalMs: 500 }).catch((cause) => {
      throw new Error(`${name} of ${this.#setup.name} fails:\n${this.log}`, { cause })
    })
  }
}

/** Runs a script in which `kubectl exec` enters these pods, and returns its output. */
export async function withKubectl(pods: readonly Pod[], script: string): Promise<string> {
  const local = script.replaceAll(/kubectl exec (-i )?cluster-(\d+) --/g, (_, hasStdin, index) => {
    const pod = pods[Number(index)]
    if (pod === undefined) throw new Error(`there is no pod cluster-${index}`)
    return hasStdin ? pod.execPrefix : `</dev/null ${pod.execPrefix}`
  })
  return (await promisify(execFile)('sh', ['-ec', local])).stdout
}

/** Four pods on a private bridge, with the DNS names of the headless service. */
export async function statefulSet(...values: string[]): Promise<Pod[]> {
  const root = temporaryFolder()
  mkdirSync(join(root, 'path'))
  const programs = {
    'ipfs-cluster-service': SERVICE,
    'ipfs-cluster-ctl': join(ROOT, 'apps/ctl/bin/ipfs-cluster-ctl'),
  }
  for (const [name, file] of Object.entries(programs))
    writeFileSync(join(root, 'path', name), `#!/bin/sh\nexec "${file}" "$@"\n`, { mode: 0o755 })
  const { replicas, serviceName, template } = statefulSetOf('replicas=4', 'metrics.enabled=true', ...values)
  const [container, kubo] = template.spec.containers
  const isIpv6 = values.includes('ipv6=true')
  const ipOf = (n: number) => (isIpv6 ? `fd67::${n}` : `10.67.0.${n}`)
  const prefix = isIpv6 ? '64 nodad' : '24'
  const hosts = Array.from({ length: replicas }, (_, n) => ({ name: `cluster-${n}`, ip: ipOf(n + 2) }))
  writeFileSync(join(root, 'hosts'), hosts.map(({ name, ip }) => `${ip} ${name}.${serviceName}\n`).join(''))
  const node = await namespace()
  node.sh(`ip link add pods up type bridge; ip address add ${ipOf(1)}/${prefix} dev pods`)
  const pods: Pod[] = []
  for (const { name, ip } of hosts) {
    const pod = await namespace()
    node.sh(`ip link add ${name} up master pods type veth peer name eth0 netns ${pod.pid}`)
    pod.sh(`ip address add ${ip}/${prefix} dev eth0; ip link set eth0 up`)
    pod.sh(`hostname ${name}; mount --bind ${root}/hosts /etc/hosts`)
    const enter = { pod: pod.enter, node: node.enter }
    pods.push(new Pod({ container, kubo, name, ip: isIpv6 ? `[${ip}]` : ip, root, enter }))
  }
  onTestFinished(async () => void (await Promise.all(pods.map((pod) => pod.stop()))))
  return pods
}
