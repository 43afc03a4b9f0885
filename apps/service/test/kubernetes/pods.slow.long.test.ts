import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually, needs } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { randomCid } from '../running.ts'
import { documentedExec, hasHelm, hasNamespaces, SECRET } from './chart.ts'
import { type Pod, statefulSet } from './pods.ts'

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
    await third.exec(documentedExec('Recovering from lost volumes').replace('PEER_ID,PEER_ID', `${command[2]}`))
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
    const pods = (await statefulSet('initialPeers=1')).slice(0, 3)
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
