/**
 * The options of each method that `DeclaredCalls` lists, by argument. The compiler compares this table with those
 * declarations, so it has exactly their keys.
 */

import { QUOTA_NAMES } from '@cluster/interface'
import { keys, PIN_OPTIONS } from './known-options.ts'
import { SHARED_OPTIONS } from './upload.ts'

/** An argument that has no options. */
const _ = undefined

const call = <const K extends string = never>(...names: readonly K[]) => keys<K | 'signal'>('signal', ...names)
const read = <const K extends string = never>(...names: readonly K[]) =>
  call<K | 'consistent' | 'onAge'>('consistent', 'onAge', ...names)

const CALL = call()
const READ = read()
const DRY_RUN = call('isDryRun')
const REMOVAL = call('group')
const STATUS = read('local')
const QUOTA = keys(...QUOTA_NAMES)
const TOKEN = keys('account', 'scopes', 'expiresAt', 'label')
const UPLOAD = ['isIncremental', 'onProgress'] as const
const BULK = ['isDryRun', 'purges', 'maxRemovals'] as const
const FILTERS = ['name', 'metadata', 'after', 'before', 'limit', 'cursor'] as const
const SELECTION = [...FILTERS, 'search', 'holder', 'hidesRecords', 'hidesObjects'] as const
const CONDITIONS = ['isUnderReplicated', 'isUnavailable', 'isDegraded', 'isMisplaced'] as const

export const METHOD_OPTIONS = {
  add: [_, PIN_OPTIONS, call(...UPLOAD)],
  upload: [_, call(...UPLOAD, ...SHARED_OPTIONS, 'publish')],
  addCar: [_, PIN_OPTIONS, call(...UPLOAD, 'fileName')],
  allocations: [
    _,
    read(...SELECTION, 'skip', 'isNewestFirst', 'isLargestFirst', 'sort', 'onUnknownSizes', 'expiresBefore'),
  ],
  changes: [read('since')],
  statusAll: [_, read(...SELECTION, ...CONDITIONS, 'local')],
  statusCids: [_, STATUS],
  status: [_, read('local', 'mode')],
  pin: [_, PIN_OPTIONS, CALL],
  pinPath: [_, PIN_OPTIONS, CALL],
  pinDryRun: [_, PIN_OPTIONS, READ],
  pinPathDryRun: [_, PIN_OPTIONS, READ],
  verify: [call('cid', 'isWhole', 'local')],
  bulk: [_, call(...BULK, 'command')],

  cat: [_, call('offset', 'length')],
  download: [_, call('format', 'paths', 'skipsUnreadable', 'onSize')],

  editPins: [
    keys('cids', 'names', 'pins', 'filter'),
    keys('name', 'replicationFactorMin', 'replicationFactorMax', 'expireAt', 'metadata', 'origins'),
    DRY_RUN,
  ],
  purge: [call('operation')],
  restore: [_, call(...BULK, 'merges', 'removesOthers', 'refusesNewTokens', 'replicationMin', 'replicationMax')],

  peerAdd: [_, CALL],
  movesLimit: [_, CALL],

  createAccount: [_, QUOTA, CALL],
  setQuota: [_, QUOTA, CALL],
  createToken: [TOKEN, CALL],
  createS3Key: [TOKEN, CALL],
  createUploadToken: [keys('account', 'maxBytes', 'publish', 'expiresAt', 'label'), CALL],
  requests: [keys(...FILTERS, 'cids', 'match', 'search', 'statuses', 'withCount'), CALL],
  setNamedPin: [_, _, PIN_OPTIONS, call('keep', 'isConfirmed', 'follows')],

  shares: [call('cid')],
  setSite: [keys('name', 'label', 'host', 'hasListings', 'allowsHidden'), DRY_RUN],
  removeSite: [keys('host', 'subdomain', 'account', 'name', 'cid', 'hasListings'), REMOVAL],
  importDenylist: [_, _, CALL],
} as const
