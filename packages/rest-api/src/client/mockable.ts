import type { FullRestClient } from './rest-client.ts'

/** The methods of 1.0.0. Never add to them: programs implement and mock `RestClient`. */
type Mandatory =
  | ('add' | 'addCar' | 'alerts' | 'allocation' | 'allocations' | 'backup' | 'bandwidth' | 'changes')
  | ('endMaintenance' | 'explain' | 'folder' | 'graph' | 'health' | 'id' | 'logLevels' | 'login' | 'logout')
  | ('metricHistory' | 'metricNames' | 'metrics' | 'openapi' | 'overview' | 'peerAdd' | 'peerConfig' | 'peerDrain')
  | ('peerLog' | 'peerMaintenance' | 'peerRemoval' | 'peerRemove' | 'peerUndrain' | 'peers' | 'pin' | 'pinDryRun')
  | ('pinPath' | 'pinPathDryRun' | 'ready' | 'rebalance' | 'recover' | 'recoverAll' | 'reloadConfig' | 'repoGc')
  | ('restore' | 'setLogLevels' | 'status' | 'statusAll' | 'statusCids' | 'token' | 'unpin' | 'unpinPath' | 'upkeep')
  | ('verify' | 'version')

/** A client or a mock of one, which may lack the later methods. `createClient` returns a `FullRestClient`. */
export interface RestClient extends Pick<FullRestClient, Mandatory>, Partial<Omit<FullRestClient, Mandatory>> {}
