import { PEERS, StoppedBackups, World } from '@cluster/core/harness'
import { runProgram, startCluster } from '@cluster/ctl/harness'
import { verdictOf } from '@cluster/dashboard/health'
import { CONDITION_NAMES, CONDITIONS, type ConditionName } from '@cluster/health'
import type { PeerHealthFacts } from '@cluster/interface'
import { ClusterError, type PeerStatus, pinOf } from '@cluster/interface'
import { cidOf, fakeReadyStatus, MemoryLogger } from '@cluster/testkit'
import { conditionsOf } from '@cluster/webhooks/harness'
import { Registry } from 'prom-client'
import { expect, it, onTestFinished, vi } from 'vitest'
import { findingLine } from '../src/doctor/finding.ts'
import { checkRunningPeer } from '../src/doctor/running-peer.ts'
import { registerConditionGauge } from '../src/metrics/condition-gauge.ts'
import { clientOf } from '../src/status/own-client.ts'
import { changed, read } from './config/golden-file.ts'
import { TestPeer } from './running.ts'

/*
 * Each fault is on the second of three peers, and clients contact the first. A fault that the fake network and IPFS
 * cannot have is injected as a fact. tests/e2e/test/alert-rules.e2e.test.ts checks that each gauge raises its alert.
 */

type Fault = (world: World) => unknown

const [FIRST, SECOND, THIRD] = PEERS
const SYNC = { state: 'synced', heads: 1, height: 1, missingNodes: 0 } as const
const CID = cidOf('a')

const facts =
  (given: Partial<PeerHealthFacts>, peers: readonly string[] = [SECOND]): Fault =>
  (world) => {
    for (const peer of peers) world.healthFacts.set(peer, given)
  }
const status = (changes: Partial<PeerStatus>, peers?: readonly string[]) =>
  facts({ status: { ...fakeReadyStatus, ...changes } }, peers)
const alert = (name: string) => facts({ alerts: [{ name, peer: SECOND, value: 'Do this.' }] })
const work = (changes: object) =>
  facts({ work: { queued: 1, pinning: 0, failed: 0, unpinning: 0, oldest: undefined, ...changes } })
const stuckOn =
  (...peers: number[]): Fault =>
  (world) => {
    for (const peer of peers) world.peer(peer).ipfs.stuck.add(CID)
    return world.first.cluster.pin(pinOf(CID))
  }

const FAULTS: Record<ConditionName, Fault> = {
  ClusterWithoutLeader: status({ leader: undefined }, PEERS),
  ClusterPeerDown: (world) => world.crash(2),
  ClusterNoFailureTolerated: status(
    { quorum: { voters: [FIRST, SECOND, THIRD], down: [], failureTolerance: 0, neededRelays: [THIRD] } },
    PEERS,
  ),
  ClusterPartialPartition: alert('partial_partition'),
  ClusterSettingsDiffer(world) {
    facts({ settings: { 'cluster.webhooks': 'digest-one', equal: 'digest' } }, PEERS)(world)
    facts({ settings: { 'cluster.webhooks': 'digest-two', equal: 'digest' } })(world)
  },
  ClusterPeerNotReady: status({ ready: false }),
  ClusterPeerBehind: status({ appliedIndex: 1, commitIndex: 20_000 }),
  ClusterPinsetDiverged: status({ differsFrom: [{ peer: THIRD, index: 7 }] }),
  ClusterPinsetLost: alert('pinset_lost'),
  ClusterPeerNotSynced: facts({ status: { ...fakeReadyStatus, sync: { ...SYNC, state: 'syncing' } }, isLagging: true }),
  ClusterPeerNotTrusted: status({ sync: { ...SYNC, isDistrusted: true } }, [FIRST]),
  ClusterIpfsDown: facts({ ipfsError: 'refused' }),
  ClusterIpfsReadOnly: alert('ipfs_read_only'),
  ClusterIpfsShared: alert('shared_ipfs'),
  ClusterCannotAllocate(world) {
    for (const { deps } of world.peers.values()) Object.assign(deps.allocator, { metricNames: ['tag:absent'] })
  },
  ClusterPinsUnavailable: stuckOn(0, 1, 2),
  ClusterPinsScarce: stuckOn(1, 2),
  ClusterPinsFail: work({ failed: 1 }),
  ClusterPinsWait: (world) => work({ oldest: BigInt(world.clock.now() - 7 * 3_600_000) * 1_000_000n })(world),
  ClusterRepairsHeld: alert('repairs_held'),
  ClusterMovesPaused: alert('moves_paused'),
  ClusterDiskSpaceLow(world) {
    world.peer(1).ipfs.repo = { repoSize: 9_200n, storageMax: 10_000n }
  },
  ClusterStateDiskFull: facts({ stateShortage: 'its state disk is full' }),
  ClusterBlocksCorrupt: alert('corrupt_blocks'),
  ClusterScrubBehind: alert('scrub_behind'),
  ClusterScrubsOff(world) {
    const { deps } = world.peer(1)
    deps.tasks.configure({ ...deps.settings, scrubIntervalMs: 0 })
  },
  ClusterBackupFailing: (world) =>
    facts({ backup: { intervalMs: 3_600_000, lastSuccessMs: world.clock.now(), error: 'ENOSPC' } })(world),
  ClusterBackupTooOld: (world) => facts({ backup: { intervalMs: 1_000, lastSuccessMs: world.clock.now() } })(world),
  ClusterSavesRefused(world) {
    facts({ refusesStrangers: false })(world)
    for (const { deps } of world.peers.values())
      vi.spyOn(deps.backupGuard, 'hasPrivateVersions').mockResolvedValue(true)
  },
  ClusterSaveOverdue() {
    const spy = vi.spyOn(StoppedBackups.prototype, 'lines').mockResolvedValue([{ summary: 'Stopped', instance: 'a' }])
    onTestFinished(() => spy.mockRestore())
  },
  ClusterCertificateExpiring: (world) =>
    facts({ certificates: [{ api: 'restapi', expiresMs: world.clock.now() + 2 * 86_400_000 }] })(world),
  ClusterFollowFailing: facts({
    following: { isInUse: true, failures: [{ name: 'docs', path: '/ipns/docs.example', error: 'no record' }] },
  }),
  ClusterWebhookDisabled: facts({ disabledWebhooks: ['hooks.example.org#1a2b3c'] }),
  ClusterWorkerFailing: facts({ failingWorkers: [{ name: 'scrubbing', runs: 3, sinceMs: 1, lastError: 'EIO' }] }),
}

/** What each surface says a minute after the fault. */
async function verdictsAfter(fault: Fault) {
  const world = await World.start(3)
  onTestFinished(() => world.stop())
  world.leader = FIRST
  await fault(world)
  await world.clock.advance(60_000)
  const { api, host } = await startCluster()
  Object.assign(api, {
    overview: () => world.run(world.first.cluster.overview()),
    replicaHealth: () => world.run(world.first.cluster.replicaHealth()),
  })
  const config = read(changed({ 'api.restapi.http_listen_multiaddress': host }))
  const { code, stdout, stderr } = await runProgram(['--host', host, 'health', '--json'])
  const { findings } = await checkRunningPeer(config, undefined, { folder: '.', env: {} })
  const [webhooks, gauges] = [new Set<string>(), new Set<string>()]
  for (const { cluster } of [world.first, world.peer(1)]) {
    const { present } = await world.run(conditionsOf({ cluster, startedAt: 0 }, {}))
    for (const { name, severity, summary } of present) webhooks.add(`${name} ${severity} ${summary}`)
    const registry = new Registry()
    registerConditionGauge(registry, cluster, { clock: world.clock, logger: new MemoryLogger() })
    for (const name of (await world.run(registry.metrics())).match(/\w+(?="} 1$)/gm) ?? []) gauges.add(name)
  }
  return {
    health: { ...JSON.parse(stdout || '{}'), code, stderr },
    dashboard: verdictOf(await (await clientOf(config, { folder: '.', env: {} })).client.overview(), world.clock.now()),
    doctor: findings.filter(({ level }) => level !== 'PASS').map(findingLine),
    webhooks: [...webhooks],
    gauges: [...gauges],
  }
}

it('a healthy cluster is healthy on every surface', async () => {
  expect(await verdictsAfter(() => {})).toMatchObject({
    health: { code: 0, status: 'healthy' },
    dashboard: { level: 'ok' },
    doctor: [],
    webhooks: [],
    gauges: [],
  })
})

it('doctor warns of failed routers, which leave the cluster healthy', async () => {
  const routing = [{ kind: 'router', name: 'own', state: 'failed', atMs: 0, error: 'refused' }] as const
  expect(await verdictsAfter(facts({ routing }, [FIRST]))).toMatchObject({
    health: { code: 0, status: 'healthy' },
    doctor: [expect.stringMatching(/^WARN {2}routers: .* own failed at 1970\S+ \(refused\)/)],
  })
})

it('a cluster without scrubs is told so, but stays healthy and sends no webhook', async () => {
  const text = expect.stringMatching(/Scrubs are off on peer1, so .*cluster.scrub_interval/)
  expect(await verdictsAfter(FAULTS.ClusterScrubsOff)).toMatchObject({
    health: { code: 0, status: 'healthy', issues: [], stderr: text },
    dashboard: { level: 'ok' },
    doctor: [text],
    webhooks: [],
    gauges: ['ClusterScrubsOff'],
  })
})

it("Go's configuration gets scrubs, unless it turns them off", () => {
  expect(read(changed({})).cluster.scrub_interval).toBe(30 * 86_400_000)
  expect(read(changed({ 'cluster.scrub_interval': '0s' })).cluster.scrub_interval).toBe(0)
})

const ISSUES = CONDITION_NAMES.filter((name) => CONDITIONS[name].severity !== 'info')

it.each(ISSUES)('%s has the same verdict on every surface', async (name) => {
  const { severity } = CONDITIONS[name]
  const isCritical = severity === 'critical'
  const verdicts = await verdictsAfter(FAULTS[name])
  expect(verdicts.health).toMatchObject({ code: isCritical ? 5 : 4, status: severity, issues: [{ name }] })
  const [{ summary, fix }] = verdicts.health.issues
  expect(verdicts).toMatchObject({
    dashboard: { level: isCritical ? 'bad' : 'warn', findings: [{ title: summary, fix }] },
    doctor: [expect.stringContaining(`${summary} (${name}${isCritical ? ', critical' : ''}). Fix: ${fix}`)],
    webhooks: [`${name} ${severity} ${summary}`],
    gauges: [name],
  })
})

it('a cluster whose replicas cannot be counted passes neither health nor doctor', async () => {
  const { health, doctor } = await verdictsAfter((world) =>
    vi
      .spyOn(world.first.cluster, 'replicaHealth')
      .mockRejectedValue(new ClusterError('IPFS_FAILED', { why: 'no count' })),
  )
  expect(health.code).toBe(2)
  expect(doctor).toEqual([expect.stringContaining('no count')])
})

it('differing settings are named with their peers, and without their digests', async () => {
  const verdicts = await verdictsAfter(FAULTS.ClusterSettingsDiffer)
  expect(verdicts.health.issues[0].summary).toMatch(/: cluster.webhooks \(peer0, peer2 versus peer1\)$/)
  expect(JSON.stringify(verdicts)).not.toContain('digest')
})

it('a peer that has joined with --bootstrap reports that it lacks the users and factors of its cluster', async () => {
  const [member, joiner] = await Promise.all([TestPeer.create(), TestPeer.create()])
  const users = { ada: 'a long password' }
  member.settings.api = { restapi: { http_listen_multiaddress: '/ip4/127.0.0.1/tcp/0', basic_auth_credentials: users } }
  for (const key of ['min', 'max']) member.settings[`cluster.replication_factor_${key}`] = 2
  await (await member.start()).ready
  await (await joiner.start([member.address])).ready
  const health = async () => (await runProgram(['--host', joiner.restUrl, 'health'])).stdout
  await expect.poll(health).toMatch(/settings: cluster.replication_factor_min, .*, api.restapi.basic_auth_credentials/)
  expect(await health()).not.toMatch(/long password|scrypt/)
})
