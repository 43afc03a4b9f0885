import type * as z from 'zod'
import type { ERROR_DATA } from './error-data.ts'

export type ErrorCode = keyof typeof ERROR_DATA
export type ErrorData<C extends ErrorCode> = z.infer<(typeof ERROR_DATA)[C]>

/** The text is built from the error's data, so that the two cannot disagree. */
type ErrorTable = {
  readonly [C in ErrorCode]: { readonly text: (data: ErrorData<C>) => string; readonly fix: string }
}

/**
 * Every expected failure: a code to compare, typed data, the text for people, and what to do about it.
 * Texts marked "wire" are compared by Go peers and clients, and must not change (docs/go/rpc.md#headers).
 */
export const ERRORS: ErrorTable = {
  // Consensus
  NOT_LEADER: {
    text: ({ leader }) => (leader ? `not the leader (leader is ${leader})` : 'not the leader, and no leader is known'),
    fix: 'send the write to the leader; any cluster peer forwards it',
  },
  NO_LEADER: {
    text: ({ waitedMs, missing }) =>
      `timed out waiting for leader: no majority within ${waitedMs} ms${missing.length ? `; not reachable: ${missing.join(', ')}` : ''}`,
    fix: 'start the missing peers, or check the addresses in their peerstore files',
  },
  NO_CONSISTENT_READ: {
    text: ({ leader }) => `the leader ${leader} does not take part in consistent reads`,
    fix: 'read without `consistent`, or let a TypeScript peer lead: Go peers know no such reads',
  },
  PROPOSAL_DROPPED: {
    text: () => 'the write was dropped before it was replicated',
    fix: 'send it again',
  },
  UNKNOWN_OUTCOME: {
    text: () => 'the leader changed while the write was on its way: it may or may not have happened',
    fix: 'read the pin, then send the write again: pinning twice is harmless',
  },
  BUSY: {
    text: ({ queue, limit }) => `the ${queue} queue is full (${limit} entries)`,
    fix: 'wait and send the request again',
  },
  CATCHING_UP: {
    text: ({ applied, target }) => `catching up: ${applied} of ${target} log entries applied`,
    fix: 'ask another peer, or wait until this one is ready',
  },
  MEMBERSHIP_CHANGE_PENDING: {
    text: () => 'another change of the peerset is still under way',
    fix: 'wait until it is done and send the request again',
  },
  LAST_PEER: {
    text: () => 'cannot remove ourselves from a 1-peer cluster', // wire
    fix: 'stop the peer instead; `state cleanup` removes its data',
  },
  PEER_NEEDED: {
    text: ({ peer, pins, cid, why }) =>
      `${peer} is needed: without it, ${pins} ${pins === 1 ? 'pin' : 'pins'} would have fewer copies than their minimum. ${cid}: ${why}`,
    fix: 'add a peer or lower the replication of these pins; `--force` of the command does it all the same',
  },
  QUORUM_NEEDED: {
    text: ({ peer, voters, unreachable }) =>
      `removing ${peer} would leave no quorum: only ${voters - unreachable.length} of the ${voters} remaining voters can be reached. ` +
      `First start the unreachable peers, or remove them (\`ipfs-cluster-ctl peers rm ${unreachable.join(' ')}\`); then remove ${peer}`,
    fix: 'start or remove the unreachable peers first; `--force` does not override this',
  },
  CANCELLED: {
    text: ({ what }) => `${what} was cancelled by another command`,
    fix: 'run the command again if it is still wanted',
  },
  STARTING: {
    text: () => 'it is still starting, or waits to join a cluster itself',
    fix: 'wait, or ask a member',
  },
  STOPPED: {
    text: () => 'the peer is shutting down',
    fix: 'use another peer',
  },

  // Pins
  PIN_NOT_FOUND: {
    text: () => 'pin is not part of the pinset' /* wire */,
    fix: 'check the CID',
  },
  OPERATION_NOT_FOUND: {
    text: ({ operation }) => `the history has no operation ${operation}`,
    fix: '`ipfs-cluster-ctl history` lists the operations; older ones are dropped after `history_retention`',
  },
  HISTORY_INCOMPLETE: {
    text: ({ why }) => `the history is incomplete: ${why}`,
    fix: 'ask another peer with --host, or restore a backup',
  },
  TOO_MANY_REMOVALS: {
    text: ({ removals, max }) => `nothing was changed: the plan removes ${removals} pins, and the maximum is ${max}`,
    fix: 'the pinset may have changed since the plan was confirmed: run the command again',
  },
  PIN_INVALID: {
    text: ({ why }) => why,
    fix: 'correct it, and try again',
  },
  FOLLOWER_MODE: {
    text: () => 'this peer is configured to be in follower mode. Write operations are disabled', // wire
    fix: 'write on another peer, or unset cluster.follower_mode',
  },
  NOT_ENOUGH_PEERS: {
    text: ({ needed, wanted, available, refused }) =>
      `not enough peers to allocate CID. Needed at least: ${needed}. Wanted at most: ${wanted}. Available candidates: ${available}.` +
      (refused.length ? ` Refused: ${refused.map((r) => `${r.peer} (${r.why})`).join(', ')}.` : ''),
    fix: 'lower the replication factor, or bring the refused peers back',
  },
  UNAUTHORIZED: {
    text: () => 'unauthorized', // wire
    fix: 'send a user and password of basic_auth_credentials, or a token made for one',
  },
  FOREIGN_PAGE: {
    text: ({ origin, allow }) => `a web page of ${origin} may change nothing here, unless ${allow}`,
    fix: 'if you trust that page, allow it. Programs are not concerned: they name no page',
  },
  BAD_REQUEST: {
    text: ({ why }) => why,
    fix: 'correct it, and try again',
  },

  // Peers and network
  PEER_UNREACHABLE: {
    text: ({ peer, attempts }) =>
      `cannot reach ${peer}: ${attempts.length ? attempts.map((a) => `${a.address}: ${a.error}`).join('; ') : 'no address is known'}`,
    fix: 'check that the peer runs, its address, and that both have the same secret',
  },
  SECRET_MISMATCH: {
    text: ({ ours, theirs }) => `the secrets differ: ours is ${ours}, theirs ${theirs}`,
    fix: 'copy cluster.secret from the service.json of one peer to all others (`doctor` prints the fingerprint of each)',
  },
  NOT_A_MEMBER: {
    text: ({ peer }) => `${peer} is not a member of this cluster`,
    fix: 'add it with `daemon --bootstrap`',
  },
  JOIN_REFUSED: {
    text: ({ address, why }) => `${address} did not let this peer join: ${why}`,
    fix: 'start it again with --bootstrap when the cause is gone; nothing of its state was changed',
  },
  JOIN_INTENT: {
    text: ({ addresses }) =>
      `this peer was told to join the cluster at ${addresses.join(', ')} and has not been let in yet: it does not start a cluster of its own`,
    fix: 'start it with --bootstrap and an address that answers; to give the join up and go on with the state that is here, remove the file raft.join beside the raft folder',
  },
  REMOVED: {
    text: () =>
      'this peer was removed from its cluster, or left it: it does not start a cluster of its own. Its old state is kept',
    fix: 'start it with --bootstrap and the address of a member to join again; to begin anew, without any pins, run `state cleanup` first',
  },
  LOG_MISSING: {
    text: ({ peers, address, doAnswer }) =>
      doAnswer
        ? `this peer has no log, and the cluster of ${peers.join(', ')} runs without it: it starts no cluster of its own beside that. To join: daemon --bootstrap ${address}`
        : `this peer has no log, but knows ${peers.join(', ')}, of whom not all answer: it may have lost the log of a cluster with them, and starts none of its own`,
    fix: 'start the others, or join with --bootstrap and the address of a member; to begin a new cluster all the same, without any pins, run `state cleanup` first',
  },
  PEERSET_MISMATCH: {
    text: ({ peer, onlyHere, onlyThere, isListed, address }) =>
      `${peer} knows another peerset: only here ${onlyHere.join(', ') || 'nobody'}; only there ${onlyThere.join(', ') || 'nobody'}` +
      (isListed
        ? ''
        : `. It does not list this peer; if its cluster runs already, join it: daemon --bootstrap ${address}`),
    fix: 'make init_peerset the same on all peers, or join the cluster that runs with --bootstrap',
  },
  RPC_NOT_AUTHORIZED: {
    text: ({ method }) => `client does not have permissions to call ${method}`, // wire
    fix: 'call it from a member of the cluster',
  },
  RPC_LOST: {
    text: ({ peer, method, why }) => `no answer from ${peer} to ${method}: ${why}`,
    fix: 'it may or may not have happened: look, then ask again',
  },
  RPC_FAILED: {
    text: ({ why }) => why,
    fix: 'see the error text of the remote peer',
  },

  // IPFS
  IPFS_UNREACHABLE: {
    text: ({ address, why }) => `IPFS is not reachable at ${address}: ${why}`,
    fix: 'start the IPFS daemon, or correct ipfs_connector.ipfshttp.node_multiaddress',
  },
  IPFS_FAILED: {
    text: ({ why }) => why,
    fix: 'mend what IPFS names, and try again',
  },
  IPFS_NO_PROGRESS: {
    text: ({ cid, afterMs }) => `no block of ${cid} arrived for ${afterMs} ms: nobody seems to have the content`,
    fix: 'connect the IPFS daemon to a peer that has it (see --origins), or raise pin_timeout',
  },
  IPFS_NO_SPACE: {
    text: ({ cid, why }) => `no space left for ${cid}: ${why}`,
    fix: 'the pin moves to a peer with room. If there is none, free disk space, raise the storage limit or add a peer',
  },
  NO_IPFS_DAEMON: {
    text: () =>
      'no IPFS daemon is behind this proxy, since the IPFS of this peer is embedded: only pin/add, pin/rm, pin/ls, pin/update, add, repo/stat and repo/gc are answered',
    fix: 'ask for those, or configure ipfs_connector.ipfshttp with a daemon',
  },
  SHARDS_UNKNOWN: {
    text: ({ root, why }) =>
      `nothing was unpinned: other sharded content, ${root}, may need the same shards, and its Cluster DAG cannot be read: ${why}`,
    fix: 'see that IPFS runs. If that Cluster DAG is lost, add the other content again, or unpin it first',
  },
  CONTENT_NOT_HERE: {
    text: ({ cid }) => `this IPFS does not have all of ${cid}`,
    fix: 'nothing: it is fetched when its turn comes; `pin explain` says how far it is',
  },
  CONTENT_DAMAGED: {
    text: ({ cid, blocks, why }) =>
      `IPFS of this peer has lost ${blocks} ${blocks === 1 ? 'block' : 'blocks'} of ${cid}: ${why}`,
    fix: 'check its disk. The blocks are fetched as soon as another peer has them: bring back one that has, or add the content again',
  },
  PINNED_BY_USER: {
    text: ({ cid }) => `a user has pinned ${cid} recursively in this IPFS, which has no direct pin beside that`,
    fix: 'nothing: the content is held. To have a direct pin in its place, run `ipfs pin rm`',
  },
  GC_MUST_WAIT: {
    text: ({ why }) => `no garbage was collected, since content that is not pinned yet would go with it: ${why}`,
    fix: 'run `ipfs-cluster-ctl ipfs gc` again when that is over',
  },
  COPIES_PENDING: {
    text: ({ held, needed }) => `kept until others hold it: pinned by ${held} of ${needed} peers that it was given to`,
    fix: 'nothing: it is dropped when the others have it; `pin explain` on them says why they do not',
  },

  // Files, configuration, disk
  CONFIG_INVALID: {
    text: ({ file, problems }) => `${file}: ${problems.join('; ')}`,
    fix: 'correct it; `ipfs-cluster-service doctor` checks all of it',
  },
  CONFIG_MISSING: {
    text: ({ file }) => `open ${file}: no such file or directory`,
    fix: 'run `ipfs-cluster-service init` first',
  },
  CONFIG_UNREACHABLE: {
    text: ({ url, why }) => `could not fetch configuration from source: ${url}: ${why}`,
    fix: 'check the network and the server behind `source` in service.json, then try again',
  },
  LOCKED: {
    text: ({ folder, pid }) => `another process${pid ? ` (${pid})` : ''} already uses ${folder}`,
    fix: 'stop it first, or give this peer a folder of its own with --config',
  },
  IDENTITY_IN_USE: {
    text: ({ peer, place }) => `another process runs with the identity of this peer, ${peer}: at ${place}`,
    fix: 'keep one of them. For a further peer run `ipfs-cluster-service init` in a new folder; a copied folder brings its identity along',
  },
  PORT_IN_USE: {
    text: ({ address, what }) => `${what}: ${address} is already in use`,
    fix: 'stop the program that uses it, or change the address in service.json',
  },
  DATA_DAMAGED: {
    text: ({ file, offset, why }) => `${file} is damaged at byte ${offset}: ${why}`,
    fix: 'have the other peers remove this one (`ipfs-cluster-ctl peers rm`), run `state cleanup` here, which keeps what is there under another name, and join again with --bootstrap. If there are no others, save the pins with `state export --damaged`, and import them after the cleanup',
  },
  BACKUP_DAMAGED: {
    text: ({ file, why }) => `${file} is no whole backup: ${why}`,
    fix: 'take another one. Pins that can still be read are added with `ipfs-cluster-ctl pin import`',
  },
  DISK_FAILED: {
    text: ({ file, why }) => `cannot write ${file}: ${why}`,
    fix: 'free space or correct the permissions, then start the peer again: nothing acknowledged is lost',
  },
  WRONG_CLUSTER: {
    text: ({ folder, why }) => `${folder} belongs to another cluster: ${why}`,
    fix: 'use another folder, or run `state cleanup` (the old state is kept, renamed)',
  },
  TWO_HISTORIES: {
    text: ({ index, leader }) =>
      `this peer and the cluster that ${leader} leads have different pins since log entry ${index}: both were acknowledged, so neither side is thrown away`,
    fix: 'bring the pins of this peer over as docs/operations/split-brain.md says: `state export`, `state cleanup`, join, `ipfs-cluster-ctl pin import`',
  },
  NEWER_DATA: {
    text: ({ folder, version, format, known }) =>
      `${folder} was written by version ${version}, in format ${format}; this version reads formats up to ${known}`,
    fix: 'start that version, or a newer one. To go back, `state restore` the backup that was made before the upgrade (see docs/operations/upgrading.md)',
  },
  GO_DATA: {
    text: ({ folder }) => `${folder} is of a Go peer (raft.db), whose log only Go's program reads`,
    fix: 'in a cluster with others run `ipfs-cluster-ctl peers rm` for this peer on one of them, then start it with --bootstrap and the address of that one; a peer that is alone is exported with `state export` of Go, then `state cleanup` and `state import` here',
  },
  PINSETS_DIFFER: {
    text: ({ peer, other, index }) =>
      `${peer} and ${other} had different pins behind log entry ${index}: the cluster has come apart, and has two histories`,
    fix: 'if one of them was moved to another cluster, run `ipfs-cluster-ctl peers rm` for it in the old one; otherwise lead the cluster back to one, with the pins of both: docs/operations/split-brain.md says how',
  },
  PINSET_DIVERGED: {
    text: ({ index, majority, file }) =>
      `the pinset of this peer has diverged: after log entry ${index} it differs from that of the majority (${majority.join(', ')}), so this peer is out of service. ` +
      `${file === undefined ? 'Its pins are not saved in a file' : `Its pins are saved in ${file}`}. To merge them: stop this peer, run ` +
      `${file === undefined ? '`ipfs-cluster-service state export --file pins.json` and ' : ''}\`ipfs-cluster-service state cleanup\`, ` +
      `start it with \`daemon --bootstrap\` and the address of a member, then run \`ipfs-cluster-ctl pin import ${file ?? 'pins.json'}\``,
    fix: 'use another peer until then; docs/operations/split-brain.md has the details',
  },
  INTERNAL: {
    text: ({ why }) => why,
    fix: 'report it, with the log',
  },
}

/** The only error class of expected failures. Compare `code`, never the text. */
export class ClusterError<C extends ErrorCode = ErrorCode> extends Error {
  readonly code: C
  readonly data: ErrorData<C>
  override readonly name = 'ClusterError'

  constructor(code: C, data: ErrorData<C>, options?: ErrorOptions) {
    super(ERRORS[code].text(data), options)
    this.code = code
    this.data = data
  }

  get fix(): string {
    return ERRORS[this.code].fix
  }
}

/** Compares the name, not the class: a bundled program and the parts that it loads later have a copy of the class each. */
export const isClusterError = <C extends ErrorCode = ErrorCode>(err: unknown, code?: C): err is ClusterError<C> =>
  err instanceof Error &&
  err.name === 'ClusterError' &&
  'code' in err &&
  (code === undefined ? Object.hasOwn(ERRORS, String(err.code)) : err.code === code)

/** The text of anything that was thrown. It is never empty for an error. */
export const errorText = (err: unknown): string => {
  if (err instanceof Error && err.message !== '') return err.message
  // Node throws this when a name has several addresses and none can be connected.
  if (err instanceof AggregateError && err.errors.length > 0)
    return err.errors.map((each) => errorText(each)).join('; ')
  return String(err)
}

/** Whether this release knows a code that another peer has sent. */
export const isErrorCode = (code: string): code is ErrorCode => Object.hasOwn(ERRORS, code)

/** Whether it is a ClusterError with one of these codes. */
export const isOneOf = (err: unknown, codes: readonly string[]): boolean =>
  isClusterError(err) && codes.includes(err.code)
