/**
 * The options of each method that `DeclaredCalls` lists, by argument. The compiler compares this table with those
 * declarations, so it has exactly their keys.
 */

import { QUOTA_NAMES } from '@cluster/interface'
import { keys, PIN_OPTIONS } from './known-options.ts'

/** An argument that has no options. */
const _ = undefined

const call = <const K extends string = never>(...names: readonly K[]) => keys<K | 'signal'>('signal', ...names)
const read = <const K extends string = never>(...names: readonly K[]) =>
  call<K | 'consistent' | 'onAge'>('consistent', 'onAge', ...names)

const CALL = call()
const READ = read()
const LOCAL = call('local')
const FORCED = call('isForced')
const DRY_RUN = call('isDryRun')
const REMOVAL = call('group')
const STATUS = read('local')
const QUOTA = keys(...QUOTA_NAMES)
const UPLOAD = ['isIncremental', 'onProgress'] as const
const BULK = ['isDryRun', 'purges', 'maxRemovals'] as const
const FILTERS = ['name', 'metadata', 'after', 'before', 'limit', 'cursor'] as const
const SELECTION = [...FILTERS, 'search', 'holder', 'hidesRecords'] as const
const CONDITIONS = ['isUnderReplicated', 'isUnavailable', 'isDegraded', 'isMisplaced'] as const

export const METHOD_OPTIONS = {
  add: [_, PIN_OPTIONS, call(...UPLOAD)],
  addCar: [_, PIN_OPTIONS, call(...UPLOAD, 'fileName')],
  allocations: [_, read(...SELECTION, 'skip', 'isNewestFirst', 'isLargestFirst', 'onUnknownSizes', 'expiresBefore')],
  changes: [read('since')],
  statusAll: [_, read(...SELECTION, ...CONDITIONS, 'local')],
  statusCids: [_, STATUS],
  status: [_, read('local', 'mode')],
  recover: [_, LOCAL],
  recoverAll: [LOCAL],
  pin: [_, PIN_OPTIONS, CALL],
  pinPath: [_, PIN_OPTIONS, CALL],
  pinDryRun: [_, PIN_OPTIONS, READ],
  pinPathDryRun: [_, PIN_OPTIONS, READ],
  explain: [_, READ],
  verify: [call('cid', 'isWhole', 'local')],
  unpin: [_, REMOVAL],
  unpinPath: [_, REMOVAL],
  bulk: [_, call(...BULK, 'command')],

  cat: [_, call('offset', 'length')],
  download: [_, call('format', 'paths', 'skipsUnreadable', 'onSize')],
  folder: [_, call('isRecursive', 'includesSelf', 'base', 'skipsUnreadable')],

  editPins: [
    keys('cids', 'names', 'pins', 'filter'),
    keys('name', 'replicationFactorMin', 'replicationFactorMax', 'expireAt', 'metadata', 'origins'),
    DRY_RUN,
  ],
  history: [call('cid', 'name', 'operation')],
  operations: [call('limit', 'search')],
  undo: [_, call('isDryRun', 'checksContent')],
  purge: [call('operation')],
  backup: [CALL],
  restore: [_, call(...BULK, 'merges', 'removesOthers', 'refusesNewTokens', 'replicationMin', 'replicationMax')],
  repoGc: [call('isForced', 'local')],
  repoGcWithProgress: [CALL],

  peerAdd: [_, CALL],
  peerNames: [CALL],
  peerRemove: [_, CALL],
  peerRemoval: [_, FORCED],
  peerDrain: [_, call('isForced', 'isDryRun')],
  peerUndrain: [_, CALL],
  peerMaintenance: [_, _, CALL],
  peerCheck: [_, CALL],
  peerLog: [_, CALL],
  peerConfig: [_, CALL],
  adminStates: [CALL],
  invite: [call('ttlMs', 'uses', 'addresses')],
  rebalance: [call('isDryRun', 'perSecond')],
  rebalanceStop: [CALL],
  moves: [CALL],
  movesPause: [CALL],
  movesResume: [CALL],
  movesLimit: [_, CALL],

  replicaHealth: [CALL],
  metricHistory: [_, CALL],
  overview: [CALL],
  ready: [CALL],
  logLevels: [CALL],
  setLogLevels: [_, CALL],

  login: [CALL],
  whoAmI: [CALL],
  account: [_, CALL],
  createAccount: [_, QUOTA, CALL],
  setQuota: [_, QUOTA, CALL],
  removeAccount: [_, FORCED],
  suspendAccount: [_, CALL],
  resumeAccount: [_, CALL],
  tokens: [call('account')],
  createToken: [keys('account', 'scopes', 'expiresAt', 'label'), CALL],
  createUploadToken: [keys('account', 'maxBytes', 'expiresAt', 'label'), CALL],
  revokeToken: [_, CALL],
  requests: [keys(...FILTERS, 'cids', 'match', 'statuses', 'withCount'), CALL],
  request: [_, CALL],
  removeRequest: [_, REMOVAL],
  resolveName: [_, READ],
  setNamedPin: [_, _, PIN_OPTIONS, call('keep', 'follows')],

  gateway: [CALL],
  sites: [CALL],
  shares: [call('cid')],
  setSite: [keys('name', 'label', 'host', 'hasListings', 'allowsHidden'), DRY_RUN],
  removeSite: [keys('host', 'subdomain', 'account', 'name', 'cid', 'hasListings'), REMOVAL],
  grantHost: [_, _, CALL],
  takedowns: [CALL],
  blockPath: [_, call('reason')],
  unblockPath: [_, CALL],
  importDenylist: [_, _, CALL],
  removeDenylist: [_, CALL],
} as const
