import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually, freePorts } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { temporaryFolder } from './folder.ts'
import { buildProgram } from './program.ts'
import { randomCid } from './running.ts'

const PAGE = join(import.meta.dirname, '..', '..', '..', 'docs', 'operations', 'kubernetes.md')
const COUNT = 3

/** Returns the container script from the manifest in the docs. */
function scriptOfThePage(ports: readonly number[]): string {
  const text = /\n {12}- \|\n([\s\S]*?) {10}volumeMounts/.exec(readFileSync(PAGE, 'utf8'))?.[1] ?? ''
  expect(text).toContain('exec ipfs-cluster-service daemon')
  return ports.reduce(
    (all, port, n) => all.replace(`/dns4/cluster-${n}.cluster/tcp/9096`, `/ip4/127.0.0.1/tcp/${port}`),
    text,
  )
}

/** One pod of the StatefulSet. The pod's volume is kept when the pod stops. */
class Pod {
  readonly volume: string
  log = ''
  readonly #env: NodeJS.ProcessEnv
  readonly #script: string
  #process: ChildProcess | undefined

  constructor(volume: string, script: string, env: NodeJS.ProcessEnv) {
    this.volume = volume
    this.#script = script
    this.#env = env
  }

  start(): void {
    mkdirSync(this.volume, { recursive: true })
    this.log = ''
    this.#process = spawn('sh', ['-c', this.#script], { env: this.#env, stdio: ['ignore', 'ignore', 'pipe'] })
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

  ready(): Promise<boolean> {
    return eventually(() => this.log.includes('** IPFS Cluster is READY **'), { timeoutMs: 30_000 })
  }

  async rest(path: string, method = 'GET'): Promise<string> {
    const [, port] = /RESTAPI \(HTTP\): \/ip4\/127\.0\.0\.1\/tcp\/(\d+)/.exec(this.log) ?? []
    const answer = await fetch(`http://127.0.0.1:${port}${path}`, { method })
    if (!answer.ok) throw new Error(await answer.text())
    return answer.text()
  }
}

async function statefulSet(): Promise<Pod[]> {
  const root = temporaryFolder()
  const program = buildProgram(root)
  const bin = join(root, 'path')
  mkdirSync(bin)
  writeFileSync(join(bin, 'ipfs-cluster-service'), `#!/bin/sh\nexec "${process.execPath}" "${program}" "$@"\n`)
  chmodSync(join(bin, 'ipfs-cluster-service'), 0o755)
  const ports = await freePorts(COUNT)
  const pods = ports.map((port, n) => {
    const volume = join(root, `data-cluster-${n}`)
    return new Pod(volume, scriptOfThePage(ports), {
      ...{ PATH: `${bin}:${process.env.PATH}`, HOME: root, HOSTNAME: `cluster-${n}`, IPFS_CLUSTER_PATH: volume },
      ...{ CLUSTER_RAFT_WAITFORLEADERTIMEOUT: '0s', CLUSTER_IDENTITYSEED: 'ab'.repeat(32) },
      // All pods share one machine here, so each needs its own port.
      ...{ CLUSTER_LISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${port}`, CLUSTER_MDNSINTERVAL: '0s' },
      CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: '/ip4/127.0.0.1/tcp/0',
      CLUSTER_IPFSPROXY_LISTENMULTIADDRESS: '/ip4/127.0.0.1/tcp/0',
      CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS: '/ip4/127.0.0.1/tcp/0',
      CLUSTER_IPFSHTTP_NODEMULTIADDRESS: '/ip4/127.0.0.1/tcp/1',
      CLUSTER_IPFSPROXY_NODEMULTIADDRESS: '/ip4/127.0.0.1/tcp/1',
    })
  })
  onTestFinished(async () => void (await Promise.all(pods.map((pod) => pod.stop()))))
  return pods
}

it('the documented manifest survives losing one volume automatically, and two with one operator action', async () => {
  const pods = await statefulSet()
  const [first, second, third] = pods
  if (!first || !second || !third) throw new Error('three pods')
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
  for (const pod of pods) pod.start()
  await Promise.all(pods.map((pod) => pod.ready()))
  await pinOn(first)

  await first.loseVolume()
  await pinOn(second)
  first.start()
  await first.ready()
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
  // Follow the documented recovery steps: write the `readmit` file (`kubectl exec`) and restart the pod (`kubectl
  // delete pod`).
  writeFileSync(join(third.volume, 'readmit'), `${command[2]}\n`)
  await third.stop()
  third.start()
  await Promise.all(pods.map((pod) => pod.ready()))
  await pinOn(second)
  await expectPins()
  expect(third.log).toContain('will rejoin automatically')
}, 180_000)
