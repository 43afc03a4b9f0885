import { defaultSettings } from '@cluster/core'
import { raftConfig } from '@cluster/raft'
import { describe, expect, it } from 'vitest'
import { initFile, serviceSchema } from '../src/config/schema.ts'
import type { Json } from '../src/config/walk.ts'
import { peerSettings } from '../src/peer/settings.ts'
import { changed, read } from './config/golden-file.ts'

const raftOf = (section: Readonly<Record<string, Json>>) => {
  const keys = Object.entries(section).map(([key, value]) => [`consensus.raft.${key}`, value])
  return raftConfig.parse({ ...peerSettings(read(changed(Object.fromEntries(keys))), false).raft, id: 'A' })
}

it('a new service.json has the default settings of `createPeer`', () => {
  const settings = peerSettings(serviceSchema.parse(initFile()), false)
  const { peername } = defaultSettings.cluster
  expect({ ...settings, cluster: { ...settings.cluster, peername } }).toEqual(defaultSettings)
})

describe('raft timeouts', () => {
  it('default to a heartbeat every 200 ms and an election timeout of one second', () => {
    expect(raftOf({})).toMatchObject({ heartbeatIntervalMs: 200, electionTimeoutMs: 1_000, leaderLeaseMs: 1_000 })
  })

  it('fit several heartbeats into the leader lease, even if only the other timeouts are raised', () => {
    const slow = { heartbeat_timeout: '10s', election_timeout: '10s' }
    expect(raftOf(slow)).toMatchObject({ heartbeatIntervalMs: 200, electionTimeoutMs: 10_000, leaderLeaseMs: 1_000 })
  })

  it('may be as short as service.json allows, and may be fractional', () => {
    const shortest = { heartbeat_timeout: '5ms', election_timeout: '5ms', leader_lease_timeout: '5ms' }
    expect(raftOf(shortest).heartbeatIntervalMs).toBe(1)
    const odd = { heartbeat_timeout: '99.5ms', leader_lease_timeout: '99.5ms', snapshot_interval: '60.0005s' }
    expect(raftOf(odd).electionTimeoutMs).toBe(100)
  })
})
