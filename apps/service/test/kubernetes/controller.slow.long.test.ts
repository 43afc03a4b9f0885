import { eventually, needs } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { temporaryFolder } from '../folder.ts'
import { documented, ROOT, works } from './chart.ts'
import { controlPlane, NEEDS_KUBERNETES } from './release.ts'

/** A commit whose chart has neither a schema nor the values of the gateway. */
const FORMER = '8824fb13'
const NEEDS_HISTORY = needs('the git history', works('git', '-C', ROOT, 'cat-file', '-e', FORMER))

describe('the chart on Kubernetes', NEEDS_KUBERNETES, () => {
  const create = controlPlane()

  it('stops no second pod while one is down, unless that one upgrade is forced', async () => {
    const release = await create()
    release.down.add('cluster-0')
    await release.install()
    await release.expectPods('v1 down', 'v1', 'v1')
    const before = await release.uids()
    await expect(release.upgrade('image=v2')).rejects.toThrow(/not ready: cluster-0\. .* --set forceRevision=2/)
    await release.upgrade('replicas=4')
    await release.expectPods('v1 down', 'v1', 'v1', 'v1')
    expect((await release.uids()).slice(0, 3)).toEqual(before)
    await release.upgrade('image=v2,forceRevision=3')
    await release.expectPods('v2 down', 'v2', 'v2', 'v2')
    await expect(release.upgrade('image=v3')).rejects.toThrow('forceRevision=4')
  })

  it('recovers from a bad image, after an installation and after an upgrade', async () => {
    const release = await create()
    await release.install('image=bad')
    await release.expectPods('bad down', 'bad down', 'bad down')
    await release.upgrade('image=v1')
    await release.expectPods('bad down', 'bad down', 'v1 down')
    await release.sh(`${documented('Upgrading').at(-1)}`)
    await release.expectPods('v1', 'v1', 'v1')
    await release.upgrade('image=bad')
    await release.expectPods('v1', 'v1', 'bad down')
    await release.upgrade('image=v2')
    await release.expectPods('v2', 'v2', 'v2')
  })

  it('scales from two peers to one only after the removal, and keeps a Service without a quorum', async () => {
    const release = await create()
    await release.install('initialPeers=1,replicas=2')
    await release.expectPods('v1', 'v1')
    await expect(release.upgrade('replicas=1')).rejects.toThrow('would lose its quorum without cluster-1')
    release.down.add('cluster-1')
    const reachable = async (service: string) => (await release.get(`endpoints/${service}`)).subsets[0].addresses ?? []
    await eventually(async () => expect(await reachable('cluster')).toEqual([]))
    expect(await reachable('cluster-all')).toHaveLength(2)
    release.removed.add('cluster-1')
    await release.expectPods('v1', 'v1 down')
    await release.upgrade('replicas=1')
    await release.expectPods('v1')
    await release.upgrade('replicas=0')
    await release.expectPods()
  })

  it.each([
    ['kubo', 'kubo.storage'],
    ['cluster', 'storage'],
  ])('grows the volumes %s without stopping a pod', async (volume, value) => {
    const release = await create()
    const kind = { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name: 'disk' } }
    const storageClass = { ...kind, provisioner: 'example.net/disk', allowVolumeExpansion: true }
    await release.sh(`echo '${JSON.stringify(storageClass)}' | kubectl apply -f -`)
    await release.install('storageClass=disk')
    await release.expectPods('v1', 'v1', 'v1')
    const claimOf = (n: number) => `persistentvolumeclaims/${volume}-cluster-${n}`
    for (const n of [0, 1, 2]) await release.patch(`${claimOf(n)}/status`, { status: { phase: 'Bound' } })
    await expect(release.upgrade(`${value}=200Gi`)).rejects.toThrow(/updates to statefulset spec .* are forbidden/)
    const before = await release.uids()
    const commands = documented('Growing volumes').map((command) =>
      command.replace('/kubo-', `/${volume}-`).replace('kubo.storage=', `${value}=`),
    )
    for (const command of commands.slice(0, -1)) await release.sh(command)
    await release.sh('kubectl rollout status statefulset cluster')
    expect(await release.uids()).toEqual(before)
    await release.sh(`${commands.at(-1)}; kubectl rollout status statefulset cluster`)
    await release.upgrade('replicas=4')
    await release.expectPods('v1', 'v1', 'v1', 'v1')
    for (const n of [0, 1, 2, 3]) expect((await release.get(claimOf(n))).spec.resources.requests.storage).toBe('200Gi')
    await expect(release.sh('helm rollback cluster 1')).rejects.toThrow('forbidden')
  })

  it('upgrades a release of the former chart with its values', NEEDS_HISTORY, async () => {
    const release = await create()
    const folder = temporaryFolder()
    await release.sh(`git archive ${FORMER} charts | tar -x -C ${folder}`)
    const former = `${folder}/charts/ipfs-cluster`
    await release.install('replicaCount=5', former)
    await release.expectPods('v1', 'v1', 'v1')
    await expect(release.upgrade('image=v2')).rejects.toThrow('replicaCount')
    await release.sh(`helm get values cluster -o yaml | grep -v replicaCount >${folder}/values`)
    await release.sh(`helm upgrade cluster charts/ipfs-cluster -f ${folder}/values --dry-run=server`)
    await release.sh(`helm upgrade cluster ${former} -f ${folder}/values`)
    await release.upgrade('image=v2')
    await release.expectPods('v2', 'v2', 'v2')
    const override = 'env[0].name=CLUSTER_MDNSINTERVAL,env[0].value=1m'
    await release.upgrade(`image=v3,${override},gateway.enabled=true,kubo.config.Routing.Type=none`)
    await release.expectPods('v3', 'v3', 'v3')
    await expect(release.upgrade('initialPeers=2')).rejects.toThrow('forbidden')
  })
})

describe('the chart on Kubernetes with IPv6 and MaxUnavailableStatefulSet', NEEDS_KUBERNETES, () => {
  const create = controlPlane({ serviceRange: 'fd96::/112', featureGates: 'MaxUnavailableStatefulSet=true' })

  it('gets IPv6 Services, and a restart waits for a pod that is down', async () => {
    const release = await create()
    release.down.add('cluster-0')
    await release.install('ipv6=true,gateway.enabled=true')
    expect((await release.get('services/cluster')).spec.clusterIP).toMatch(/^fd96:/)
    await release.expectPods('v1 down', 'v1', 'v1')
    const before = await release.uids()
    await release.upgrade('image=v2,forceRevision=2')
    await release.observed()
    expect(await release.uids()).toEqual(before)
    await release.sh('kubectl delete pod cluster-0 --wait=false')
    await release.expectPods('v2 down', 'v1', 'v1')
    release.down.clear()
    await release.expectPods('v2', 'v2', 'v2')
  })
})
