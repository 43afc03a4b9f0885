import { randomUUID } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import { eventually, needs } from '@cluster/testkit'
import { afterAll, beforeAll, expect, onTestFinished } from 'vitest'
import { hasHelm, works } from './chart.ts'
import { ControlPlane } from './control-plane.ts'

export const NEEDS_KUBERNETES = needs(
  'helm, kubectl, etcd, kube-apiserver and kube-controller-manager (conda-forge: kubernetes-helm, kubernetes-client, etcd, kubernetes-server)',
  hasHelm &&
    works('kubectl', 'version', '--client') &&
    ['etcd', 'kube-apiserver', 'kube-controller-manager'].every((program) => works(program, '--version')),
)

/** Runs a control plane for the current suite. Returns a function that creates a release in it. */
export function controlPlane(options?: Parameters<ControlPlane['start']>[0]): () => Promise<Release> {
  let plane: ControlPlane
  beforeAll(() => {
    plane = new ControlPlane()
    return plane.start(options)
  })
  afterAll(() => plane.stop())
  return () => Release.create(plane)
}

interface PodObject {
  metadata: { name: string; uid: string; resourceVersion: string; deletionTimestamp?: string }
  spec: { nodeName?: string; containers: { image: string }[] }
  status: { conditions?: { type: string; status: string }[] }
}

const isReady = ({ metadata, status }: PodObject) =>
  !metadata.deletionTimestamp && status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True')

/**
 * The release `cluster` in a namespace of its own. In place of a scheduler and a kubelet, it binds and
 * deletes pods, and marks a pod as ready if its peer would be: it runs, and so does a majority.
 */
export class Release {
  /** The pods whose peers do not run. Neither do those with the image `bad`. */
  readonly down = new Set<string>()
  /** The pods whose peers have left the cluster. */
  readonly removed = new Set<string>()
  readonly #plane: ControlPlane
  readonly #namespace = randomUUID()

  private constructor(plane: ControlPlane) {
    this.#plane = plane
  }

  static async create(plane: ControlPlane): Promise<Release> {
    const release = new Release(plane)
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
    await plane.api('POST', '/api/v1/namespaces', { metadata: { name: release.#namespace, labels } })
    let isRunning = true
    const kubelet = (async () => {
      for (; isRunning; await setTimeout(100)) await release.#writeStatuses()
    })()
    onTestFinished(() => {
      isRunning = false
      return kubelet
    })
    return release
  }

  sh(command: string): Promise<string> {
    return this.#plane.sh(this.#namespace, command)
  }

  async install(values = '', chart = 'charts/ipfs-cluster'): Promise<void> {
    await this.sh(`helm install cluster ${chart} --set image=v1,existingSecret=cluster --set '${values}'`)
  }

  upgrade(values: string): Promise<string> {
    return this.sh(`helm upgrade cluster charts/ipfs-cluster --reuse-values --set '${values}'`)
  }

  async get(path: string) {
    return JSON.parse(await this.#plane.api('GET', this.#pathOf(path)))
  }

  patch(path: string, body: object): Promise<string> {
    return this.#plane.api('PATCH', this.#pathOf(path), body)
  }

  async uids(): Promise<string[]> {
    return (await this.#pods()).map(({ metadata }) => metadata.uid)
  }

  /** Waits for pods with these images, in the order of their names. A pod that is not ready has the suffix ` down`. */
  async expectPods(...expected: string[]): Promise<void> {
    const textOf = (pod: PodObject) => `${pod.spec.containers[0]?.image}${isReady(pod) ? '' : ' down'}`
    await eventually(async () => expect((await this.#pods()).map(textOf)).toEqual(expected), { intervalMs: 100 })
  }

  /** Waits until the controller has acted on the latest change of the StatefulSet. */
  async observed(): Promise<void> {
    await eventually(async () => {
      const { metadata, status } = await this.get('statefulsets/cluster')
      return status.observedGeneration === metadata.generation
    })
  }

  #pathOf(path: string): string {
    return `${path.startsWith('statefulsets') ? '/apis/apps/v1' : '/api/v1'}/namespaces/${this.#namespace}/${path}`
  }

  async #pods(): Promise<PodObject[]> {
    return (await this.get('pods')).items
  }

  async #writeStatuses(): Promise<void> {
    const pods = await this.#pods()
    const members = pods.filter(({ metadata }) => !this.removed.has(metadata.name))
    const up = members.filter(
      ({ metadata, spec }) => !this.down.has(metadata.name) && spec.containers[0]?.image !== 'bad',
    )
    for (const pod of pods)
      await this.#advance(pod, up.includes(pod) && up.length > members.length / 2).catch((err: { status?: number }) => {
        // The controller has deleted or changed the pod meanwhile.
        if (err.status !== 404 && err.status !== 409) throw err
      })
  }

  async #advance({ metadata, spec, status }: PodObject, isUp: boolean): Promise<unknown> {
    const { name, uid, resourceVersion, deletionTimestamp } = metadata
    const path = this.#pathOf(`pods/${name}`)
    if (deletionTimestamp) return this.#plane.api('DELETE', path, { gracePeriodSeconds: 0, preconditions: { uid } })
    if (!spec.nodeName)
      return this.#plane.api('POST', `${path}/binding`, { metadata: { name }, target: { name: 'node' } })
    const ready = { type: 'Ready', status: isUp ? 'True' : 'False' }
    if (status.conditions?.some(({ type, status }) => type === ready.type && status === ready.status)) return
    return this.patch(`pods/${name}/status`, {
      metadata: { resourceVersion },
      status: { phase: 'Running', podIP: `10.67.0.${Number(name.at(-1)) + 2}`, conditions: [ready] },
    })
  }
}
