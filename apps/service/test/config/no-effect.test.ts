import { expect, it } from 'vitest'
import { readConfig } from '../../src/config/load.ts'
import { withoutEffectWarnings } from '../../src/config/no-effect.ts'
import type { JsonObject } from '../../src/config/walk.ts'
import { goReleases } from './go-releases.ts'
import { changed } from './golden-file.ts'

const warningsOf = (file: JsonObject, env = {}) =>
  withoutEffectWarnings(readConfig(file, 'service.json', '/conf', env).config, env)

it.each(goReleases())('does not warn about the defaults that Go %s wrote', (_release, file) => {
  expect(warningsOf(file)).toEqual([])
})

it('warns about a changed key that has no effect, and says what applies instead', () => {
  expect(warningsOf(changed({ 'consensus.raft.network_timeout': '30s' }))).toEqual([
    {
      text: 'consensus.raft.network_timeout is "30s", but has no effect: raft requests always time out after 10 seconds',
      fix: 'set it to "10s", as `init` does',
    },
  ])
  expect(warningsOf(changed({}), { CLUSTER_TRACING_JAEGERAGENTENDPOINT: '/ip4/10.0.0.1/udp/6831' })).toEqual([
    {
      text: 'observations.tracing.jaeger_agent_endpoint is "/ip4/10.0.0.1/udp/6831", but has no effect: traces go to `otlp_endpoint`',
      fix: 'unset CLUSTER_TRACING_JAEGERAGENTENDPOINT',
    },
  ])
})

it('does not warn if another key requires that value', () => {
  const slow = { 'consensus.raft.heartbeat_timeout': '5s', 'consensus.raft.election_timeout': '5s' }
  expect(warningsOf(changed(slow))).toEqual([])
  expect(warningsOf(changed({ 'consensus.raft.election_timeout': '5s' }))).toHaveLength(1)
})

it('does not warn if the value matches the actual behavior', () => {
  expect(warningsOf(changed({ 'cluster.resource_manager': {} }))).toEqual([])
})

it('if Go has changed an initial value, only warns about values that no release wrote', () => {
  const key = 'observations.metrics.reporting_interval'
  expect(warningsOf(changed({ [key]: '2s' }))).toEqual([])
  expect(warningsOf(changed({ [key]: '10s' }))).toEqual([
    {
      text: `${key} is "10s", but has no effect: metrics are collected on each scrape`,
      fix: 'set it to "30s", as `init` does',
    },
  ])
})
