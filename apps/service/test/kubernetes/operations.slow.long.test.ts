import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually, kuboMissing, needs, skipFor } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { randomCid } from '../running.ts'
import { documentedExec, hasHelm, hasNamespaces, SWARM } from './chart.ts'
import { statefulSet } from './pods.ts'

const CTL = 'ipfs-cluster-ctl --force-http'
const NEEDS_KUBO = skipFor(await kuboMissing())

describe('the containers of the chart', needs('helm, curl and network namespaces', hasHelm && hasNamespaces), () => {
  it('run with only IPv6, and without a quorum fail writes in time but serve reads', async () => {
    const [first, second] = await statefulSet('ipv6=true', 'initialPeers=2', 'gateway.enabled=true')
    if (!first || !second) throw new Error('no pod')
    for (const pod of [first, second]) pod.start({ replicas: 2 })
    for (const pod of [first, second]) await pod.passes('readinessProbe')
    const cid = randomCid()
    await first.rest(`/pins/${cid}`, 'POST')
    expect(await first.exec(documentedExec('Installing the chart'))).toContain(second.id)
    expect(await first.request(8888, '/metrics')).toContain('ipfscluster_raft_role')
    expect(await first.request(8090, '/ipfs/bafkqaaa', '--no-fail-with-body', '--head')).toContain('HTTP/1.1')

    await second.stop()
    await eventually(() => expect(first.probe('readinessProbe')).rejects.toThrow('error: 503'))
    await Promise.all([
      expect(first.rest(`/pins/${randomCid()}`, 'POST')).rejects.toMatchObject({
        stdout: expect.stringContaining(second.id),
      }),
      expect(first.exec(`${CTL} peers rm ${second.id}`)).rejects.toMatchObject({
        stdout: expect.stringContaining('no quorum within'),
      }),
    ])
    expect(await first.rest('/allocations')).toContain(cid)
    expect(await first.rest('/ui/')).toContain('<html')
  })

  it("apply Kubo's profiles and settings, and migrate its repository", NEEDS_KUBO, async () => {
    const header = `it's $(HOME) "quoted"`
    const [pod] = await statefulSet(
      'kubo.profiles={lowpower}',
      'kubo.swarmKeySecret=swarm',
      'kubo.config.Datastore.HashOnRead=true',
      'kubo.config.Swarm.ConnMgr.HighWater=200',
      'kubo.config.DNS.Resolvers.eth\\.=https://dns.example/query',
      `kubo.config.Gateway.HTTPHeaders.X-Note={${header}}`,
    )
    if (!pod) throw new Error('no pod')
    const read = (file: string) => readFileSync(join(pod.kuboVolume, file), 'utf8')
    await pod.startKubo(SWARM)
    const cid = await pod.exec('echo kept | ipfs add -Q')
    await pod.stop()
    const version = read('version').trim()
    // The format of Kubo 0.36, whose `Reprovider` later became `Provide`.
    await pod.exec('ipfs config Reprovider.Strategy pinned && echo 16 >"$IPFS_PATH/version"')
    await expect(pod.exec('ipfs config Datastore.StorageMax')).rejects.toThrow('needs migration')

    await pod.startKubo(SWARM)
    expect(read('version').trim()).toBe(version)
    expect(await pod.exec(`ipfs cat ${cid}`)).toBe('kept')
    expect(JSON.parse(read('config'))).toMatchObject({
      Addresses: { API: '/ip4/127.0.0.1/tcp/5001' },
      Datastore: { HashOnRead: true, StorageMax: '90GB', Spec: { mounts: [{ sync: true }, {}] } },
      Provide: { Strategy: 'pinned' },
      // `lowpower` sets LowWater.
      Swarm: { ConnMgr: { LowWater: 20, HighWater: 200 } },
      DNS: { Resolvers: { 'eth.': 'https://dns.example/query' } },
      Gateway: { HTTPHeaders: { 'X-Note': [header] } },
    })
  })
})
