import { expect, it } from 'vitest'
import { readConfig } from '../../src/config/load.ts'
import { withoutEffectWarnings } from '../../src/config/no-effect.ts'
import type { JsonObject } from '../../src/config/walk.ts'
import { goReleases } from './go-releases.ts'
import { changed } from './golden-file.ts'

const warningsOf = (file: JsonObject, env = {}) =>
  withoutEffectWarnings(readConfig(file, 'service.json', '/conf', env).config, env)

it.each(goReleases())('what Go %s wrote by itself is nobody’s mistake', (_release, file) => {
  expect(warningsOf(file)).toEqual([])
})

it('a key that changes nothing is named where it has another value, with what counts instead', () => {
  expect(warningsOf(changed({ 'consensus.raft.network_timeout': '30s' }))).toEqual([
    {
      text: 'consensus.raft.network_timeout is "30s", without any effect: a message of raft is given up after 10 seconds without an answer',
      fix: 'write "10s", as `init` does',
    },
  ])
  expect(warningsOf(changed({}), { CLUSTER_TRACING_JAEGERAGENTENDPOINT: '/ip4/10.0.0.1/udp/6831' })).toEqual([
    {
      text: 'observations.tracing.jaeger_agent_endpoint is "/ip4/10.0.0.1/udp/6831", without any effect: traces go to `otlp_endpoint`',
      fix: 'unset CLUSTER_TRACING_JAEGERAGENTENDPOINT',
    },
  ])
})

it('but not where another key demands that value', () => {
  const slow = { 'consensus.raft.heartbeat_timeout': '5s', 'consensus.raft.election_timeout': '5s' }
  expect(warningsOf(changed(slow))).toEqual([])
  expect(warningsOf(changed({ 'consensus.raft.election_timeout': '5s' }))).toHaveLength(1)
})

it('nor where it says what is so anyway', () => {
  expect(warningsOf(changed({ 'cluster.enable_relay_hop': false, 'cluster.resource_manager': {} }))).toEqual([])
})

it('a key whose initial value Go has changed is named only with a value that no release wrote', () => {
  const key = 'observations.metrics.reporting_interval'
  expect(warningsOf(changed({ [key]: '2s' }))).toEqual([])
  expect(warningsOf(changed({ [key]: '10s' }))).toEqual([
    {
      text: `${key} is "10s", without any effect: the figures are read at each request`,
      fix: 'write "30s", as `init` does',
    },
  ])
})
