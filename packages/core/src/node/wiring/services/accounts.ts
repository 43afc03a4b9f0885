import { AccountService, type AccountServiceDeps } from '@cluster/account-service'
import { claimHandlers, isPastForMajority, type PinsDeps, planAllocation } from '../../../claims/index.ts'
import { add, addBlocks, addCar, addJoined, dagAt, entriesAt, fileAt } from '../../../content/index.ts'
import { decodePing, RPC_PROTOCOL } from '../../../membership/peers/index.ts'
import { conditionAskedBy } from '../../../status/index.ts'
import type { ContentParts } from './content.ts'
import type { ServiceInputs } from './inputs.ts'

type Services = Pick<AccountServiceDeps, 'placement' | 'status' | 'pins' | 'sites' | 'following'> &
  Pick<ContentParts, 'addDeps' | 'filesDeps'> & { readonly pinsDeps: PinsDeps }

export function wireAccounts(inputs: ServiceInputs, services: Services): AccountService {
  const { placement, status, pins, sites, following, pinsDeps, addDeps, filesDeps } = services
  const { self, version, clock, random, remote, settings, logger, consensus, history } = inputs.common
  const { credentials, peerSet, gate, gatedPinset, policy, steadyClock, accessClock, workers } = inputs.common
  const { adminStates, monitor, backupGuard } = inputs.membership
  const { reader, downloads, sender, watchedIpfs } = inputs.storage
  return new AccountService({
    self,
    version,
    rpcProtocol: RPC_PROTOCOL,
    state: gatedPinset,
    ipfs: watchedIpfs,
    settings,
    policy,
    consensus,
    peerSet,
    history,
    credentials,
    capacity: inputs.capacity.capacity,
    removalThrottle: inputs.capacity.operations.throttles.removals,
    adminStates,
    backupGuard,
    holdings: inputs.replication.holdings,
    reader,
    placement,
    status,
    pins,
    sites,
    following,
    claims: {
      handlersOf: (caller) => claimHandlers(pinsDeps, caller),
      allocate: (...args) => planAllocation(pinsDeps, ...args),
      isPastForMajority: (time) => isPastForMajority(pinsDeps, time),
    },
    content: {
      add: (...args) => add(addDeps, ...args),
      addCar: (...args) => addCar(addDeps, ...args),
      addBlocks: (...args) => addBlocks(addDeps, ...args),
      addJoined: (...args) => addJoined(addDeps, ...args),
      missingBlocks: (...args) => sender.missingBlocks(...args),
      hold: (root) => downloads.hold(root),
      fileAt: (...args) => fileAt(filesDeps, ...args),
      dagAt: (...args) => dagAt(filesDeps, ...args),
      entriesAt: (...args) => entriesAt(filesDeps, ...args),
    },
    ipfsAddressesOf: (peer) => decodePing(monitor.latestOf('ping', peer)?.value).ipfsAddresses,
    asksForCondition: (options) => conditionAskedBy(options) !== undefined,
    whenReadable: (options) => gate.pass(options),
    remote,
    random,
    workers,
    clock,
    steadyClock,
    accessClock,
    logger,
  })
}
