import { statSync } from 'node:fs'
import { join } from 'node:path'
import { eventually, kuboMissing, needs, skipFor } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { documented, documentedExec, hasHelm, hasNamespaces, SWARM } from './chart.ts'
import { statefulSet, withKubectl } from './pods.ts'
import { controlPlane, NEEDS_KUBERNETES, type Release } from './release.ts'

const NEEDS_KUBO = skipFor(await kuboMissing())

/** Runs the commands of a section. Those of `kubectl exec` need a kubelet, and run in the tests of the containers. */
async function follow(release: Release, heading: string): Promise<void> {
  for (const command of documented(heading)) if (!command.startsWith('kubectl exec')) await release.sh(command)
}

describe('as in kubernetes.md, the chart', NEEDS_KUBERNETES, () => {
  const create = controlPlane()

  it('is installed, upgraded, configured, scaled and restarted', async () => {
    const release = await create()
    await follow(release, 'Installing the chart')
    await release.expectPods('YOUR_IMAGE', 'YOUR_IMAGE', 'YOUR_IMAGE')
    expect(await release.sh(documented('Connecting clients').join('\n'))).toMatch(/^admin:[0-9a-f]{32}$/)
    await follow(release, 'Upgrading')
    await release.expectPods('NEW_IMAGE', 'NEW_IMAGE', 'NEW_IMAGE')
    await follow(release, 'Recovering from lost volumes')
    await release.expectPods('NEW_IMAGE', 'NEW_IMAGE', 'NEW_IMAGE')
    await follow(release, 'Configuring Kubo')
    await release.sh('kubectl rollout status statefulset cluster')
    expect(atob((await release.get('secrets/swarm')).data['swarm.key'])).toMatch(/^\S+\n\/base16\/\n[0-9a-f]{64}$/)
    await release.expectPods('NEW_IMAGE', 'NEW_IMAGE', 'NEW_IMAGE')
    const before = await release.uids()
    await follow(release, 'Adding peers')
    await release.expectPods(...Array(5).fill('NEW_IMAGE'))
    expect((await release.uids()).slice(0, 3)).toEqual(before)
    release.removed.add('cluster-4')
    await follow(release, 'Removing peers')
    await release.expectPods(...Array(4).fill('NEW_IMAGE'))
  })
})

describe(
  'as in kubernetes.md, the containers',
  needs('helm, curl and network namespaces', hasHelm && hasNamespaces),
  () => {
    it('share content in a private swarm, and scale from two peers to one and back', NEEDS_KUBO, async () => {
      const [first, second] = await statefulSet('initialPeers=1', 'kubo.swarmKeySecret=swarm')
      if (!first || !second) throw new Error('no pod')
      for (const pod of [first, second]) {
        await pod.startKubo(SWARM)
        expect(pod.kuboLog).toContain('Swarm is limited to private network')
        expect(pod.kuboLog).not.toContain('ERROR')
        expect(statSync(join(pod.kuboVolume, 'swarm.key')).mode & 0o777).toBe(0o600)
        pod.start({ replicas: 2 })
      }
      for (const pod of [first, second]) await pod.passes('readinessProbe')
      expect(await first.exec(documentedExec('Installing the chart'))).toContain(second.id)
      expect(await withKubectl([first, second], documented('Storing a file').join('\n'))).toBe('hello\n')
      const add = `echo only copy | ipfs-cluster-ctl --force-http add -Q --wait --rmin 1 --rmax 1 --allocations ${second.id} -`
      const cid = await eventually(() => second.exec(add), { intervalMs: 500 })

      await first.exec(documentedExec('Removing peers').replace('cluster-4', '--allow-one-copy cluster-1'))
      expect(await first.exec(`ipfs cat --offline ${cid}`)).toBe('only copy')
      // The kubelet restarts the container until `replicas` is lowered.
      await eventually(() => second.exitCode !== null)
      second.start({ replicas: 2 })
      await eventually(() => second.exitCode !== null && second.log.includes('lower replicas to 1'))
      await second.stop()
      await first.rest(`/pins/${cid}?name=alone`, 'POST')

      second.start({ replicas: 2 })
      await second.passes('readinessProbe')
      expect(await second.rest('/allocations')).toContain('alone')
    })
  },
)
