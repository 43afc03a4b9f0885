import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually, needs } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { readConfig } from '../../src/config/load.ts'
import { initFile } from '../../src/config/schema.ts'
import { randomCid } from '../running.ts'
import {
  CHART,
  type Container,
  documentedExec,
  hasHelm,
  hasNamespaces,
  helm,
  REQUIRED,
  render,
  SECRET,
  statefulSetOf,
} from './chart.ts'
import { type Pod, statefulSet } from './pods.ts'

interface Schema {
  properties?: Record<string, Schema>
}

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
    const [{ env, ports }] = statefulSetOf(...values, 'gateway.serve=published').template.spec.containers
    const variables = Object.fromEntries(env.map(({ name, value }: Container['env'][number]) => [name, value]))
    const { config } = readConfig(JSON.parse(JSON.stringify(initFile())), 'service.json', '/', variables)
    expect(config.api.gateway).toMatchObject({
      http_listen_multiaddress: ['/ip4/0.0.0.0/tcp/8090'],
      serve: 'published',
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

  it('lets env override the variables of both containers', () => {
    const values = ['env[0].name=CLUSTER_RAFT_WRITETIMEOUT,env[0].value=1m', 'kubo.profiles={lowpower}']
    const { containers } = statefulSetOf(...values, 'kubo.env[0].name=IPFS_PROFILE,kubo.env[0].value=test').template
      .spec
    const env = containers.flatMap((container: Container) => container.env)
    expect(env.filter(({ name }: { name: string }) => /WRITETIMEOUT|PROFILE/.test(name))).toEqual([
      { name: 'CLUSTER_RAFT_WRITETIMEOUT', value: '1m' },
      { name: 'IPFS_PROFILE', value: 'test' },
    ])
  })

  it('has a schema that names every value, and no other', () => {
    const namesOf = ({ properties }: Schema, values: Record<string, object>): void => {
      if (properties === undefined) return
      expect(Object.keys(values)).toEqual(Object.keys(properties))
      for (const [name, schema] of Object.entries(properties)) namesOf(schema, { ...values[name] })
    }
    const read = (file: string) => parse(readFileSync(join(CHART, file), 'utf8'))
    namesOf(read('values.schema.json'), { ...read('values.yaml'), global: {}, enabled: true })
  })

  it.each(['replicaCount=5', 'kubo.size=1Gi', 'gateway.service.port=80', 'replicas=three', 'storage=10GB'])(
    'rejects the mistake in %s',
    (value) => expect(() => render(value)).toThrow(new RegExp(`schema.*${/(\w+)=/.exec(value)?.[1]}`, 's')),
  )

  it.each(['image=', 'existingSecret=', 'replicas=2', 'initialPeers=0'])('rejects %s', (value) => {
    expect(() => render(value)).toThrow(new RegExp(`${value.split('=')[0]} is .*Fix:`))
  })
})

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
