import { type ChildProcess, execFile, execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { eventually, needs } from '@cluster/testkit'
import { describe, expect, it, onTestFinished } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { readConfig } from '../src/config/load.ts'
import { initFile } from '../src/config/schema.ts'
import { temporaryFolder } from './folder.ts'
import { buildProgram } from './program.ts'
import { randomCid } from './running.ts'

const CHART = join(import.meta.dirname, '../../../charts/ipfs-cluster')
const REQUIRED = ['--set', 'image=example/cluster:1,existingSecret=keys']
const SECRET = { seed: 'ab'.repeat(32), credentials: 'operator:example' }
const works = (file: string, ...args: string[]) => spawnSync(file, args).status === 0
const hasHelm = works('helm', 'version')
const hasNamespaces =
  process.getuid?.() === 0 &&
  works('unshare', '--net', '--mount', 'sh', '-c', 'ip link add type veth && ip link add type bridge && curl -V')

interface Container {
  command: string[]
  args: string[]
  env: {
    name: string
    value?: string
    valueFrom?: { secretKeyRef?: { key: keyof typeof SECRET }; configMapKeyRef?: object }
  }[]
  livenessProbe: { httpGet: { path: string } }
  readinessProbe: { httpGet: { path: string } }
}

const helm = (...args: string[]) => execFileSync('helm', args, { encoding: 'utf8', stdio: 'pipe' })
const render = (...values: string[]) =>
  parseAllDocuments(
    helm('template', 'cluster', CHART, ...REQUIRED, ...values.flatMap((value) => ['--set', value])),
  ).map((document) => document.toJS())
const statefulSetOf = (...values: string[]) => render(...values).find(({ kind }) => kind === 'StatefulSet').spec

describe('the Helm chart', needs('helm', hasHelm), () => {
  it('passes the linter', () => {
    expect(helm('lint', '--strict', CHART, ...REQUIRED, '--set', 'metrics.serviceMonitor.enabled=true')).toContain(
      '0 chart(s) failed',
    )
  })

  it('runs Kubo beside each peer, unprivileged and with writable volumes', () => {
    expect(statefulSetOf().template.spec).toMatchObject({
      securityContext: { runAsUser: 1000, fsGroup: 1000 },
      containers: [{ name: 'cluster' }, { name: 'kubo' }],
    })
  })

  it('opens the metrics only on request', () => {
    expect(JSON.stringify(render())).not.toMatch(/8888|ServiceMonitor/)
    const objects = render('metrics.serviceMonitor.enabled=true')
    const { selector, endpoints } = objects.find(({ kind }) => kind === 'ServiceMonitor').spec
    expect(objects.find(({ kind, metadata }) => kind === 'Service' && metadata.name === 'cluster-peers')).toMatchObject(
      {
        metadata: { labels: selector.matchLabels },
        spec: { ports: expect.arrayContaining([expect.objectContaining({ name: endpoints[0].port })]) },
      },
    )
  })

  it('opens the gateway only on request, through a Service without the API', () => {
    expect(JSON.stringify(render())).not.toMatch(/8090|GATEWAY/)
    const values = ['gateway.enabled=true', 'gateway.publicUrl=https://example.net', 'gateway.domains={example.net}']
    const [{ env, ports }] = statefulSetOf(...values).template.spec.containers
    const variables = Object.fromEntries(env.map(({ name, value }: Container['env'][number]) => [name, value]))
    const { config } = readConfig(JSON.parse(JSON.stringify(initFile())), 'service.json', '/', variables)
    expect(config.api.gateway).toMatchObject({
      http_listen_multiaddress: ['/ip4/0.0.0.0/tcp/8090'],
      public_url: 'https://example.net',
      domains: ['example.net'],
    })
    expect(ports).toContainEqual({ name: 'gateway', containerPort: 8090 })
    expect(render(...values).find(({ metadata }) => metadata.name === 'cluster-gateway').spec.ports).toEqual([
      { name: 'gateway', port: 8090, targetPort: 'gateway' },
    ])
  })

  it('cannot be scaled below the initial peers, except to stop all', () => {
    const upgrade = (value: string) => helm('template', CHART, '--is-upgrade', ...REQUIRED, '--set', value)
    expect(() => upgrade('replicas=1')).toThrow('needs its 3 initial peers')
    expect(upgrade('replicas=0')).toContain('replicas: 0')
  })

  it.each(['image=', 'existingSecret=', 'replicas=2', 'initialPeers=0'])('rejects %s', (value) => {
    expect(() => render(value)).toThrow(new RegExp(`${value.split('=')[0]} is .*Fix:`))
  })
})

/** Creates a network and mount namespace, which lasts until the end of the test. */
async function namespace() {
  const holder = spawn('unshare', ['--net', '--mount', 'sh', '-ec', 'ip link set lo up; echo; exec cat'])
  onTestFinished(() => void holder.stdin.end())
  await once(holder.stdout, 'data')
  const enter = ['--target', `${holder.pid}`, '--net', '--mount']
  const sh = (script: string) => execFileSync('nsenter', [...enter, 'sh', '-ec', script])
  return { pid: holder.pid, enter, sh }
}

interface PodSetup {
  container: Container
  name: string
  ip: string
  root: string
  /** The arguments of nsenter for the pod, and for the node from which requests come. */
  enter: { pod: string[]; node: string[] }
}

/** The cluster container of one pod. Its volume is kept when the pod stops. */
class Pod {
  readonly volume: string
  log = ''
  readonly #setup: PodSetup
  #process: ChildProcess | undefined

  constructor(setup: PodSetup) {
    this.volume = join(setup.root, setup.name)
    this.#setup = setup
  }

  /** `replicas` is the current value in the chart's ConfigMap. */
  start({ replicas = 3, secret = SECRET } = {}): void {
    const { container, name, root, enter } = this.#setup
    mkdirSync(this.volume, { recursive: true })
    this.log = ''
    const rendered = container.env.map(({ name: variable, value, valueFrom }) => [
      variable,
      value ??
        (valueFrom?.secretKeyRef
          ? secret[valueFrom.secretKeyRef.key]
          : valueFrom?.configMapKeyRef
            ? `${replicas}`
            : name),
    ])
    const mounts = { IPFS_CLUSTER_PATH: this.volume, HOME: root, PATH: `${root}/path:${process.env.PATH}` }
    this.#process = spawn('nsenter', [...enter.pod, ...container.command, ...container.args], {
      env: { ...Object.fromEntries(rendered), ...mounts },
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    this.#process.stderr?.setEncoding('utf8').on('data', (text) => {
      this.log += text
    })
  }

  /** Like `kubectl delete pod`, after which the StatefulSet would create a new one. */
  async stop(): Promise<void> {
    const child = this.#process
    this.#process = undefined
    if (child === undefined || child.exitCode !== null) return
    child.kill('SIGTERM')
    await once(child, 'close')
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
    const curl = ['curl', '-fsS', '--noproxy', '*', '--max-time', '30', ...options, `http://${ip}:${port}${path}`]
    return (await promisify(execFile)('nsenter', [...enter.node, ...curl])).stdout
  }

  rest(path: string, method = 'GET'): Promise<string> {
    return this.request(9094, path, '--request', method, '--user', SECRET.credentials)
  }

  probe(name: 'livenessProbe' | 'readinessProbe'): Promise<string> {
    return this.request(9094, this.#setup.container[name].httpGet.path)
  }

  async passes(name: 'livenessProbe' | 'readinessProbe'): Promise<void> {
    await eventually(() => this.probe(name).then(() => true), { timeoutMs: 60_000, intervalMs: 250 }).catch((cause) => {
      throw new Error(`${name} of ${this.#setup.name} fails:\n${this.log}`, { cause })
    })
  }
}

/** Four pods on a private bridge, with the DNS names of the headless service. */
async function statefulSet(initialPeers = 3): Promise<Pod[]> {
  const root = temporaryFolder()
  const program = buildProgram(root)
  mkdirSync(join(root, 'path'))
  writeFileSync(join(root, 'path/ipfs-cluster-service'), `#!/bin/sh\nexec "${process.execPath}" "${program}" "$@"\n`, {
    mode: 0o755,
  })
  const { replicas, serviceName, template } = statefulSetOf(
    'replicas=4',
    `initialPeers=${initialPeers}`,
    'metrics.enabled=true',
  )
  const hosts = Array.from({ length: replicas }, (_, n) => ({ name: `cluster-${n}`, ip: `10.67.0.${n + 2}` }))
  writeFileSync(join(root, 'hosts'), hosts.map(({ name, ip }) => `${ip} ${name}.${serviceName}\n`).join(''))
  const node = await namespace()
  node.sh('ip link add pods up type bridge; ip address add 10.67.0.1/24 dev pods')
  const pods: Pod[] = []
  for (const { name, ip } of hosts) {
    const pod = await namespace()
    node.sh(`ip link add ${name} up master pods type veth peer name eth0 netns ${pod.pid}`)
    pod.sh(`ip address add ${ip}/24 dev eth0; ip link set eth0 up; mount --bind ${root}/hosts /etc/hosts`)
    const enter = { pod: pod.enter, node: node.enter }
    pods.push(new Pod({ container: template.spec.containers[0], name, ip, root, enter }))
  }
  onTestFinished(async () => void (await Promise.all(pods.map((pod) => pod.stop()))))
  return pods
}

describe('the pods of the chart', needs('helm, curl and network namespaces', hasHelm && hasNamespaces), () => {
  it('survive losing one volume automatically and two with one operator action, and scale up', async () => {
    const [first, second, third, later] = await statefulSet()
    if (!first || !second || !third || !later) throw new Error('four pods')
    const pods = [first, second, third]
    const ready = () => Promise.all(pods.map((pod) => pod.passes('readinessProbe')))
    const cids = new Set<string>()
    const pinOn = async (pod: Pod) => {
      const cid = randomCid()
      await pod.rest(`/pins/${cid}`, 'POST')
      cids.add(cid)
    }
    const expectPins = () =>
      eventually(async () => {
        for (const pod of pods) for (const cid of cids) expect(await pod.rest('/allocations')).toContain(cid)
      })
    first.start()
    await first.passes('livenessProbe')
    await expect(first.probe('readinessProbe')).rejects.toThrow('error: 503')
    second.start()
    third.start()
    await ready()
    await pinOn(first)
    await expect(first.request(9094, '/allocations')).rejects.toThrow('error: 401')
    // 7 is curl's exit code for a refused connection.
    for (const port of [9095, 9097]) await expect(first.request(port, '/')).rejects.toMatchObject({ code: 7 })
    expect(await first.request(8888, '/metrics')).toContain('ipfscluster_raft_role')

    await first.loseVolume()
    await pinOn(second)
    first.start()
    await ready()
    await pinOn(first)
    await expectPins()

    await Promise.all([first.loseVolume(), second.loseVolume()])
    first.start()
    second.start()
    const command = await eventually(
      () => /on (\S+) `ipfs-cluster-service state recover --readmit (\S+)`/.exec(third.log) ?? false,
      { timeoutMs: 30_000 },
    )
    if (command === false) throw new Error('no command')
    expect(command[1]).toBe(third.id)
    expect(command[2]?.split(',').toSorted()).toEqual([first.id, second.id].toSorted())
    // The documented recovery: write the `readmit` file (`kubectl exec`) and restart the pod (`kubectl delete pod`).
    writeFileSync(join(third.volume, 'readmit'), `${command[2]}\n`)
    await third.stop()
    third.start()
    await ready()
    await pinOn(second)
    expect(third.log).toContain('will rejoin automatically')

    later.start({ replicas: 4 })
    pods.push(later)
    await ready()
    await expectPins()
  })

  it('do not start a second cluster when the only initial peer loses its volume, and survive a changed seed', async () => {
    const pods = (await statefulSet(1)).slice(0, 3)
    const [first, later] = pods
    if (!first || !later) throw new Error('no pod')
    for (const pod of pods) pod.start()
    await Promise.all(pods.map((pod) => pod.passes('readinessProbe')))
    const cid = randomCid()
    await first.rest(`/pins/${cid}`, 'POST')
    await eventually(async () => {
      for (const pod of pods) expect(await pod.rest('/allocations')).toContain(cid)
    })
    // A setting in this file would stay in force after an upgrade has removed its variable.
    expect(readFileSync(join(first.volume, 'service.json'), 'utf8')).not.toMatch(/"operator"|"enable_stats": true/)

    await first.loseVolume()
    first.start()
    await first.passes('readinessProbe')
    expect(await first.rest('/allocations')).toContain(cid)
    expect(first.log).not.toContain('the seed has changed')

    await later.stop()
    later.start({ secret: { ...SECRET, seed: 'cd'.repeat(32) } })
    await later.passes('readinessProbe')
    expect(later.log).toContain('the seed has changed')
  })

  it('do not start without a password, and do not keep a failed recovery request', async () => {
    const [pod] = await statefulSet()
    if (!pod) throw new Error('no pod')
    pod.start({ secret: { ...SECRET, credentials: '' } })
    await eventually(() => pod.log.includes('has no password'))
    writeFileSync(join(pod.volume, 'readmit'), 'mistyped')
    pod.start()
    await eventually(() => /^error/m.test(pod.log), { timeoutMs: 30_000 })
    expect(existsSync(join(pod.volume, 'readmit'))).toBe(false)
  })
})
