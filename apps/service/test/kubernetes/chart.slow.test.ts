import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { needs } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { readConfig } from '../../src/config/load.ts'
import { initFile } from '../../src/config/schema.ts'
import { CHART, type Container, hasHelm, helm, REQUIRED, render, statefulSetOf } from './chart.ts'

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
    const [{ env, ports }] = statefulSetOf(...values).template.spec.containers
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

  it('opens the S3 API only on request, through a Service of its own', () => {
    expect(JSON.stringify(render())).not.toMatch(/9099|CLUSTER_S3/)
    const [{ env, ports }] = statefulSetOf('s3.enabled=true').template.spec.containers
    expect(env).toContainEqual({ name: 'CLUSTER_S3_HTTPLISTENMULTIADDRESS', value: '/ip4/0.0.0.0/tcp/9099' })
    expect(ports).toContainEqual({ name: 's3', containerPort: 9099 })
    expect(render('s3.enabled=true').find(({ metadata }) => metadata.name === 'cluster-s3').spec.ports).toEqual([
      { name: 's3', port: 9099, targetPort: 's3' },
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
