import { consensusSettingsOf, raftInit, raftSection } from '@cluster/consensus-raft'
import { openRaftSession } from '@cluster/consensus-raft/harness'
import type { Clock, Logger, Random, SessionHooks } from '@cluster/interface'
import { type ClusterSettings, defaultClusterSettings, defaultHistorySettings, policyOf } from '@cluster/peer-kit'
import { ipfsPortOf } from '@cluster/peer-kit/ipfs'
import { createRemotePeers } from '@cluster/peer-kit/rpc'
import { memoryStores } from '@cluster/pinset'
import { MemoryNetwork, MemoryStorage } from '@cluster/raft'
import { History, memoryHistoryStores } from '@cluster/replica'
import { Workers } from '@cluster/runtime'
import { FakeIpfs, MemoryLogger } from '@cluster/testkit'
import { randomOfNextPeer, run, testClock } from '@cluster/testkit/harness'
import { onTestFinished } from 'vitest'
import { CredentialPolicy, type CredentialPolicyDeps } from '../../src/credential-policy.ts'
import type { AccountServiceDeps } from '../../src/deps.ts'
import { AccountService } from '../../src/service.ts'
import { claims, contentOf, holdingsOf, needsCore, placement, SELF } from './core-ports.ts'

export interface ServiceOptions extends Pick<CredentialPolicyDeps, 'hasNewData'> {
  readonly ipfs?: FakeIpfs
  readonly clock?: Clock
  readonly settings?: { readonly cluster: Partial<ClusterSettings> }
}

const remote = createRemotePeers({ call: needsCore, stream: needsCore, isOurs: () => true })

/** The real log of a cluster of one peer, in memory. */
async function openLog(platform: { clock: Clock; random: Random; logger: Logger }, hooks: SessionHooks) {
  const deps = {
    ...platform,
    self: SELF,
    remote,
    raftStorage: new MemoryStorage(),
    raftTransport: new MemoryNetwork().transport(SELF),
    stateStores: memoryStores(),
    isConnected: () => false,
    clusterId: () => undefined,
  }
  const settings = { ...defaultClusterSettings, ...consensusSettingsOf(raftSection.parse(raftInit)) }
  const session = await openRaftSession(deps, settings, hooks, { servers: [{ id: SELF, suffrage: 'voter' }] })
  await session.start()
  await session.readiness.whenCaughtUp({})
  return session
}

/**
 * Runs this package on the clock of the current test. `cluster` has the members of a peer's API that come from it, and
 * lists the pinset.
 */
export async function startService(options: ServiceOptions = {}) {
  const { ipfs = new FakeIpfs(), clock = testClock(), hasNewData } = options
  const platform = { clock, random: randomOfNextPeer(), logger: new MemoryLogger() }
  const settings = { ...defaultClusterSettings, ...options.settings?.cluster }
  const history = await History.open({ ...platform, stores: memoryHistoryStores(), settings: defaultHistorySettings })
  const credentials = new CredentialPolicy({ self: SELF, remote, hasNewData, clock })
  const session = await run(
    openLog(platform, {
      journal: history,
      stopWork: async () => {},
      requireCredentials: (...args) => credentials.requireOf(...args),
      prepareAccountsUpgrade: (...args) => credentials.prepareUpgradeOf(...args),
    }),
  )
  const workers = new Workers(platform).group()
  const following: AccountServiceDeps['following'] = { isInUse: false, failures: [] }
  const service = new AccountService({
    ...platform,
    self: SELF,
    version: 'test',
    rpcProtocol: 'test',
    settings,
    policy: policyOf({ self: SELF, consensus: session, settings, clock }),
    consensus: session,
    peerSet: session.peers,
    state: session.pinset,
    history,
    ipfs: ipfsPortOf(ipfs, clock),
    remote,
    credentials,
    following,
    workers,
    steadyClock: clock,
    accessClock: clock,
    claims,
    placement,
    holdings: holdingsOf(ipfs),
    content: contentOf(ipfs),
    pins: { backup: needsCore, readBarrier: needsCore, resolve: needsCore, withFactors: (pin) => pin },
    status: { status: needsCore },
    reader: { open: needsCore },
    sites: {
      of: () => ({
        list: async () => [],
        set: needsCore,
        remove: needsCore,
        shares: needsCore,
        link: needsCore,
        stop: needsCore,
      }),
    },
    capacity: { assertStateRoom() {} },
    removalThrottle: { admit: async () => {} },
    backupGuard: { assertMaySave: async () => {}, assertMayStoreObjects: async () => {} },
    adminStates: { has: () => false },
    ipfsAddressesOf: () => [],
    asksForCondition: () => false,
    whenReadable: async () => {},
  })
  await workers.start()
  const stop = async () => {
    await Promise.all([service.stop(), session.stop(), workers.stop()])
    await session.close()
    await history.close()
  }
  onTestFinished(() => run(stop()))
  const cluster = {
    accounts: service.api,
    viewOf: service.viewOf.bind(service),
    uploadViewOf: service.uploadViewOf.bind(service),
    pins: () => session.pinset.list(),
  }
  return { cluster, session, ipfs, following }
}
