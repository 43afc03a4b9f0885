import type * as z from 'zod'
import { ADMIN_ACCOUNT } from './accounts.ts'
import type { ERROR_DATA } from './error-data.ts'

export type ErrorCode = keyof typeof ERROR_DATA
export type ErrorData<C extends ErrorCode> = z.infer<(typeof ERROR_DATA)[C]>

/** For each error code, the fix for its usual cause, and a function that builds the message from the error's data. */
type ErrorTable = {
  readonly [C in ErrorCode]: {
    readonly text: (data: ErrorData<C>) => string
    readonly fix: string
    /** Replaces `fix` if the data shows another cause. */
    readonly fixFor?: (data: ErrorData<C>) => string | undefined
  }
}

/** `asked` is the number of nodes that an embedded node is connected to. Kubo can search the whole network instead. */
function missingContentText(asked: number | undefined): string {
  if (asked === undefined) return 'no reachable IPFS node seems to have the content'
  const why =
    asked === 0 ? 'is connected to no other node, so it had nobody to ask' : `only asks connected nodes (${asked})`
  return `the embedded IPFS node ${why}. Name a node that has the content in the --origins of pin add, or in ipfs_connector.embedded.peering`
}

/**
 * Every expected failure, with a stable code, typed data, a human-readable message and a suggested fix. Go peers and
 * clients match on the messages marked "wire", so those must not change (docs/internals/go/rpc.md#headers).
 */
export const ERRORS: ErrorTable = {
  // Consensus
  NOT_LEADER: {
    text: ({ leader }) => (leader ? `not the leader (leader is ${leader})` : 'not the leader, and no leader is known'),
    fix: 'send the write to the leader, or to any cluster peer, which forwards the write to the leader',
  },
  NO_LEADER: {
    text: ({ waitedMs, missing }) =>
      `timed out waiting for leader: no quorum within ${waitedMs} ms${missing.length ? `; unreachable: ${missing.join(', ')}` : ''}`,
    fix: 'start the missing peers, or check the addresses in their peerstore files',
  },
  NO_CONSISTENT_READ: {
    text: ({ leader }) => `the leader ${leader} does not support consistent reads`,
    fix: 'read without `consistent`, or make a TypeScript peer the leader: Go peers do not support consistent reads',
  },
  NOT_IMPLEMENTED: {
    text: ({ operation }) => `this program does not implement ${operation}`,
    fix: 'send the request to a cluster peer, or add that method to the `cluster` that the program serves',
  },
  CONSENSUS_UNSUPPORTED: {
    text: ({ what, capability }) => `cannot ${what}: the consensus provider has no ${capability}`,
    fix: 'do without this feature, or use raft, which supports it',
  },
  PROPOSAL_DROPPED: {
    text: () => 'the write was dropped before it was replicated',
    fix: 'retry the write',
  },
  UNKNOWN_OUTCOME: {
    text: () => 'the write was sent, but not confirmed: it may or may not have been committed',
    fix: 'check whether the change was applied, and repeat the request if it was not',
  },
  BUSY: {
    text: ({ queue, limit }) => `the ${queue} queue is full (${limit} entries)`,
    fix: 'wait, then retry the request',
  },
  CATCHING_UP: {
    text: ({ applied, target }) =>
      `catching up: ${applied} of ${target} log entries applied${applied < target ? '' : ', waiting for a leader'}`,
    fix: 'use another peer, or wait until this one is ready',
  },
  NOT_SYNCED: {
    text: ({ missingNodes }) =>
      missingNodes > 0
        ? `this peer is not synced: it is still fetching ${missingNodes} or more nodes of the crdt DAG`
        : 'this peer is not synced: it is waiting for the heads of a trusted peer',
    fix: 'use another peer, or start a trusted peer that has the pinset and wait. `ipfs-cluster-service doctor` shows the cause',
  },
  NO_MEMBERSHIP: {
    text: () => 'crdt consensus component cannot remove peers',
    fix: 'move the pins off the peer with `ipfs-cluster-ctl peers drain`, and stop it. Once `peers ls` no longer lists it, retire it with `peers rm`, and take it out of `trusted_peers`',
  },
  MEMBERSHIP_CHANGE_PENDING: {
    text: () => 'another peerset change is still in progress',
    fix: 'wait for the other peerset change to finish, then retry the request',
  },
  LAST_PEER: {
    text: () => 'cannot remove ourselves from a 1-peer cluster', // wire
    fix: 'stop the peer instead; `state cleanup` removes its data',
  },
  PEER_NEEDED: {
    text: ({ peer, pins, cid, why }) =>
      `${peer} is needed: without it, ${pins} ${pins === 1 ? 'pin' : 'pins'} would fall below the minimum replication factor. For example, ${cid}: ${why}`,
    fix: 'add a peer or lower the replication factor of these pins, or proceed anyway with `peers rm --allow-one-copy` or `peers drain --force`',
  },
  LAST_REPLICA: {
    text: ({ peer, pins, cids }) =>
      `${peer} is unreachable, and may have the last replica of ${pins} ${pins === 1 ? 'pin' : 'pins'}: ${cids.join(', ')}${pins > cids.length ? ' and more' : ''}. To give up that content, run \`ipfs-cluster-ctl peers rm --force ${peer}\`, or send \`POST /peers/${peer}/remove?force=true\``,
    fix: 'start the peer again, so that other peers can copy these pins',
  },
  ONLY_COPY: {
    text: ({ peer, pins, cids }) =>
      `removing ${peer} would leave only one copy of ${pins} ${pins === 1 ? 'pin' : 'pins'}, such as ${cids[0]}. To accept that, run \`ipfs-cluster-ctl peers rm --allow-one-copy ${peer}\`, or send \`POST /peers/${peer}/remove?allow-one-copy=true\``,
    fix: 'first add a peer, or let another one keep a copy: start it, give it more space, or undo its drain',
  },
  QUORUM_NEEDED: {
    text: ({ peer, voters, unreachable, isRelay }) => {
      if (voters === 0)
        return `removing ${peer} would leave no voter. First start another peer that does not have never_vote`
      if (isRelay)
        return `removing ${peer} would leave no quorum: the remaining voters reach each other only through its relay, if at all. First add another peer that they all can reach`
      return (
        `removing ${peer} would leave no quorum: only ${voters - unreachable.length} of the ${voters} remaining voters can be reached. ` +
        `First start the unreachable peers, or remove them (\`ipfs-cluster-ctl peers rm ${unreachable.join(' ')}\`); then remove ${peer}`
      )
    },
    fix: 'start or remove the unreachable peers first; `--force` does not override this',
  },
  CANCELLED: {
    text: ({ what }) => `${what} was cancelled by another command`,
    fix: 'run the command again if it is still needed',
  },
  STARTING: {
    text: () => 'the peer is still starting, or is itself waiting to join a cluster',
    fix: 'wait, or use a peer that is already a member',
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
    text: ({ operation }) => `operation ${operation} was not found in the history`,
    fix: '`ipfs-cluster-ctl history` lists the operations; older ones are dropped after `history_retention`',
  },
  HISTORY_INCOMPLETE: {
    text: ({ why }) => `the history is incomplete: ${why}`,
    fix: 'query another peer with --host, or restore a pinset backup',
  },
  TOO_MANY_REMOVALS: {
    text: ({ removals, max }) => `nothing was changed: the plan removes ${removals} pins, and the maximum is ${max}`,
    fix: 'the pinset may have changed since the plan was confirmed: run the command again',
  },
  PIN_INVALID: {
    text: ({ why }) => why,
    fix: 'correct the pin options and try again',
  },
  FOLLOWER_MODE: {
    text: () => 'this peer is configured to be in follower mode. Write operations are disabled', // wire
    fix: 'send the write to another peer, or unset cluster.follower_mode',
  },
  NOT_ENOUGH_PEERS: {
    text: ({ needed, wanted, available, refused }) =>
      `not enough peers to allocate CID. Needed at least: ${needed}. Wanted at most: ${wanted}. Available candidates: ${available}.` +
      (refused.length ? ` Refused: ${refused.map((r) => `${r.peer} (${r.why})`).join(', ')}.` : ''),
    fix: 'lower the replication factor, or fix the problems of the peers that the error lists under "Refused"',
  },
  ACCOUNTS_UNSUPPORTED: {
    text: ({ why }) => why,
    fix: 'accounts and named pins need raft, and members that all run a release that supports them. Upgrade, start or remove any peers named',
  },
  OLD_RELEASE: {
    // The old peer and ctl show only the message.
    text: ({ peers }) =>
      `${peers.join(', ')} ${peers.length === 1 ? 'runs' : 'run'} a release before 2.0.0, which cannot share a cluster with this one: upgrade all peers to 2.0.0 first, or stop all peers and upgrade them together`,
    fix: 'upgrade or stop the peers named. A peer whose start has failed with this error can run its former release again',
  },
  RELEASE_UNKNOWN: {
    text: ({ peers }) =>
      `cannot start using accounts or named pins: no running member knows whether ${peers.join(', ')} can apply them`,
    fix: 'start each peer named once, so that the others record its release, or remove it with `ipfs-cluster-ctl peers rm`',
  },
  ACCOUNT_NOT_FOUND: {
    text: ({ account }) => `account ${JSON.stringify(account)} does not exist`,
    fix: 'list the accounts with `ipfs-cluster-ctl accounts ls`',
  },
  ACCOUNT_EXISTS: {
    text: ({ account }) => `account ${JSON.stringify(account)} already exists`,
    fix: 'choose another name, or change the account with `ipfs-cluster-ctl accounts update`',
  },
  ACCOUNT_NOT_EMPTY: {
    text: ({ account, pins }) =>
      `account ${JSON.stringify(account)} still has ${pins} pin ${pins === 1 ? 'request' : 'requests'}`,
    fix: 'remove its pins first, or add --force to remove them with the account',
  },
  ACCOUNT_SUSPENDED: {
    text: ({ account }) => `forbidden: account ${JSON.stringify(account)} is suspended; its pins are kept`,
    fix: 'ask an administrator to resume it (`ipfs-cluster-ctl accounts resume`)',
  },
  UPLOAD_TOO_LARGE: {
    text: ({ limit, unit }) => `the upload is too large: its token allows ${limit} ${unit}`,
    fix: 'get a new upload token, and either upload less or ask for a higher limit',
  },
  TOKEN_NOT_FOUND: {
    text: ({ id }) => `no token has the ID ${JSON.stringify(id)}`,
    fix: 'list the tokens with `ipfs-cluster-ctl tokens ls`',
  },
  TOKEN_INVALID: {
    text: ({ why }) =>
      `unauthorized: the token ${{ unknown: 'is not valid', expired: 'has expired', revoked: 'was revoked', used: 'has already been used' }[why]}`,
    fix: 'ask an administrator for a new token (`ipfs-cluster-ctl tokens create`)',
  },
  TOKENS_SUSPENDED: {
    text: ({ limitMs }) =>
      `this peer cannot verify tokens: it has not been in sync with a leader in the last ${limitMs / 1_000} s`,
    fix: 'use another peer, or retry later. Users in basic_auth_credentials are not affected',
  },
  SCOPE_MISSING: {
    text: ({ scope }) => `forbidden: the token lacks the scope "${scope}"`,
    fix: 'ask an administrator for a token with that scope',
  },
  QUOTA_EXCEEDED: {
    text: ({ quota, limit, needed, countsVersionsInFull, backup }) =>
      `quota exceeded: the limit for ${quota} is ${limit}, and the account would need ${needed < 0 ? 'all peers' : `at least ${needed}`}` +
      (backup?.isCalendar ? '. A calendar needs room for one more version than it keeps' : '') +
      (backup
        ? `. Have the quota raised, ${backup.keep > 0 ? `keep fewer versions with \`save --keep ${backup.keep}\` and a token with the scope unpin, ` : ''}or remove a version with \`pin rm ${JSON.stringify(backup.name)} --cid CID\``
        : '') +
      (countsVersionsInFull
        ? '. If the versions share blocks, it also helps that an administrator runs `ipfs-cluster-ctl finalize-upgrade`: until then, each counts in full'
        : ''),
    fix: 'remove pins, keep fewer versions or ask for less, or have an administrator raise the quota (`ipfs-cluster-ctl accounts update`)',
  },
  RATE_LIMITED: {
    text: ({ limit }) => `too many requests: the account's limit is ${limit} per second`,
    fix: 'wait as long as the Retry-After header says, then retry',
  },
  REQUEST_NOT_FOUND: {
    text: ({ id }) => `pin request ${JSON.stringify(id)} not found`,
    fix: 'list the requests with `ipfs-cluster-ctl requests ls`',
  },
  BUCKET_NOT_FOUND: {
    text: ({ bucket }) => `bucket ${JSON.stringify(bucket)} not found`,
    fix: 'list the buckets with `ipfs-cluster-ctl buckets ls`',
  },
  BUCKET_NOT_EMPTY: {
    text: ({ bucket, objects }) => `bucket ${JSON.stringify(bucket)} is not empty: it has ${objects} objects`,
    fix: 'delete its objects first',
  },
  OBJECT_NOT_FOUND: {
    text: ({ bucket, key }) => `bucket ${JSON.stringify(bucket)} has no object ${JSON.stringify(key)}`,
    fix: 'list the objects with `ipfs-cluster-ctl ls s3://BUCKET`',
  },
  UPLOAD_NOT_FOUND: {
    text: ({ id }) => `multipart upload ${JSON.stringify(id)} not found: it may be complete, aborted or expired`,
    fix: 'start the upload again',
  },
  CONDITION_FAILED: {
    text: ({ bucket, key }) =>
      `the object ${JSON.stringify(key)} in bucket ${JSON.stringify(bucket)} does not meet the condition of the write`,
    fix: 'read the object again, and decide by its current ETag',
  },
  BACKUPS_EXPOSED: {
    text: ({ why }) => why,
    fix: 'give that peer an embedded node whose `network` is private or fetching, or set ipfs_connector.ipfshttp.private_swarm if its Kubo is in a private swarm. To accept that anyone who learns a CID can read its content, backups too, run `ipfs-cluster-ctl public-backups allow` once, on a running cluster',
  },
  VERSION_REFUSED: {
    text: ({ why }) => why,
    fix: 'check the name and the content of the upload',
  },
  KEEP_UNCONFIRMED: {
    text: ({ name, from, to, count, total }) =>
      `nothing was changed: keeping ${to} in place of ${from} would unpin ${count} of ${total} ${total === 1 ? 'version' : 'versions'} of ${JSON.stringify(name)}. Fix: omit --keep, or confirm it with --yes (in the API, confirm=true)`,
    fix: 'keep the policy, or confirm the new one. `ipfs-cluster-ctl pin versions NAME` lists the versions',
  },
  PUBLISH_REFUSED: {
    text: ({ why }) => why,
    fix: 'publish a copy without the private parts',
  },
  HIDDEN_ENTRIES: {
    text: ({ cid, entries }) =>
      `nothing was published: ${cid} has hidden entries: ${entries}. Fix: leave them out, or publish them too with --hidden (in the API, the metadata pin-publish-hidden=true, or hidden=true for POST /sites)`,
    fix: 'publish the folder from the disk, which leaves them out',
  },
  NAME_NOT_FOUND: {
    text: ({ name }) => `no pin is named ${JSON.stringify(name)}, or all of its versions have failed`,
    fix: 'find the name with `ipfs-cluster-ctl pin ls --search`',
  },
  NAME_AMBIGUOUS: {
    text: ({ name, cids }) =>
      `the newest pins named ${JSON.stringify(name)} were added in the same second: ${cids.join(', ')}`,
    fix: 'use one of their CIDs',
  },
  NAME_CHANGED: {
    text: ({ name, cid }) => `${JSON.stringify(name)} no longer stands for ${cid}, so no version was added`,
    fix: 'apply the change to the current version',
  },
  PIN_REQUESTED: {
    text: ({ cid, accounts }) =>
      accounts.every((account) => account === ADMIN_ACCOUNT)
        ? `${cid} stays pinned as a version of a name`
        : `${cid} stays pinned for the requests of accounts (${accounts.join(', ')})`,
    fix: '`ipfs-cluster-ctl pin ls CID` shows what holds it. Remove a version with `pin rm NAME --cid CID`, and add `--account` to remove the pin of an account',
  },
  UNAUTHORIZED: {
    text: () => 'unauthorized', // wire
    fix: 'send a username and password from basic_auth_credentials, or a token issued to one of those users',
  },
  FOREIGN_PAGE: {
    text: ({ origin, allow }) => `requests from ${origin} are not allowed unless ${allow}`,
    fix: 'allow the origin if you trust it. Only browsers are affected: other clients send no Origin header',
  },
  ACCESS_DENIED: {
    text: ({ why }) => why,
    fix: 'use the credentials, or change the setting, that the message names',
  },
  BAD_REQUEST: {
    text: ({ why }) => why,
    fix: 'correct the input and try again',
  },

  // Peers and network
  PEER_UNREACHABLE: {
    text: ({ peer, attempts }) =>
      `cannot reach ${peer}: ${attempts.length ? attempts.map((a) => `${a.address}: ${a.error}`).join('; ') : 'no address is known'}`,
    fix: 'check that the peer is running, that its address is correct, and that both peers have the same secret',
  },
  SECRET_MISMATCH: {
    text: ({ ours, theirs }) => `the secrets differ: ours is ${ours}, theirs is ${theirs}`,
    fix: 'copy cluster.secret from the service.json of a working member to the peer that cannot connect (`doctor` prints a fingerprint of the secret, for comparison)',
  },
  NOT_A_MEMBER: {
    text: ({ peer }) => `${peer} is not a member of this cluster`,
    fix: 'to add the missing peer, start that peer with `daemon --bootstrap` and the address of a member',
  },
  PEER_AMBIGUOUS: {
    text: ({ text, candidates }) => `${text} may mean several peers: ${candidates}. Use the ID of one`,
    fix: "use the peer's ID, or give each peer its own `cluster.peername`",
  },
  JOIN_REFUSED: {
    text: ({ address, why }) => `${address} rejected the join request: ${why}`,
    fix: 'fix the cause, then restart this peer with --bootstrap. The failed join did not change the state of this peer',
  },
  INVITATION_NEEDED: {
    // Go peers and release 2.0.0 show only this text.
    text: ({ peer, wasRemoved }) =>
      `${peer} needs an invitation from \`peers invite\`: the cluster has backups, objects or accounts, and an administrator has removed ${wasRemoved ? 'this peer' : 'a peer that knows the secret'}`,
    fix: 'to let this peer in, run `ipfs-cluster-ctl peers invite` on a member, and start this peer with `ipfs-cluster-service daemon --join TOKEN`',
  },
  TOKEN_REFUSED: {
    text: ({ why }) => `the join token was refused: ${why}`,
    fix: 'run `ipfs-cluster-ctl peers invite` on a member, and copy the whole command that it prints',
  },
  INVITER_UNREACHABLE: {
    text: ({ peer, attempts }) =>
      `the inviting peer ${peer} is not available (${attempts.map(({ address, error }) => `${address}: ${error}`).join('; ')})`,
    fix: 'check that it is running and that this machine can reach its cluster port, then repeat the command. If it is behind NAT, or the address or port is wrong, create a new token with `peers invite --address` and its cluster port (9096 by default)',
  },
  INVITATION_NOT_FOUND: {
    text: ({ id }) => `no member has the invitation ${id}`,
    fix: 'look up the ID with `ipfs-cluster-ctl peers invite --list`',
  },
  REVOCATION_UNCONFIRMED: {
    text: ({ id, peers }) =>
      `the invitation ${id} may still be valid: no peer has confirmed its revocation, and ${peers.join(', ')} did not answer`,
    fix: 'repeat the command when the peer that created the invitation is reachable, or keep that peer stopped until the token has expired',
  },
  OTHER_CLUSTER: {
    text: ({ address }) =>
      `${address} is not in the cluster of this peer. Joining it would replace this peer's raft log, which may be the only copy of its pinset`,
    fix: 'to keep the pinset, start this peer without --bootstrap. To join the other cluster instead, save the pins with `state export`, and run `state cleanup` first',
  },
  JOIN_INTENT: {
    text: ({ addresses }) =>
      `this peer has not finished joining the cluster at ${addresses.join(', ')}, so it will not start a new cluster`,
    fix: 'start this peer with --bootstrap and the address of a reachable member. To abandon the join instead and keep the local state, delete the file raft.join next to the raft directory',
  },
  REMOVED: {
    text: () =>
      'this peer was removed from its cluster, or left it, so it will not start a new cluster. Its old state is kept',
    fix: 'to rejoin, run `ipfs-cluster-ctl peers invite` on a member, and start this peer with --join and that token. A peer that has left by itself needs only --bootstrap and the address of a member. To start a new, empty cluster instead, run `state cleanup` first',
  },
  LOG_MISSING: {
    text: ({ peers, address, doAnswer }) =>
      doAnswer
        ? `this peer has no raft log, and the cluster of ${peers.join(', ')} is running without it, so this peer will not start a second cluster. To join: daemon --bootstrap ${address}`
        : `this peer has no raft log, and not all of its known peers (${peers.join(', ')}) are reachable. This peer may belong to their cluster and have lost its log, so it will not start a new cluster`,
    fix: 'start the other peers, or join with --bootstrap and the address of a member; to start a new, empty cluster anyway, run `state cleanup` first',
  },
  PEERSET_MISMATCH: {
    text: ({ peer, onlyHere, onlyThere, isListed, address }) =>
      `${peer} has a different peerset (listed only here: ${onlyHere.join(', ') || 'none'}; listed only there: ${onlyThere.join(', ') || 'none'})` +
      (isListed
        ? ''
        : `. It does not list this peer; if its cluster is already running, join it: daemon --bootstrap ${address}`),
    fix: 'make init_peerset the same on all peers, or join the running cluster with --bootstrap',
  },
  RPC_NOT_AUTHORIZED: {
    text: ({ method }) => `client does not have permissions to call ${method}`, // wire
    fix: 'make the call from a peer that is a member of the cluster',
  },
  RPC_LOST: {
    text: ({ peer, method, why }) => `no response from ${peer} to ${method}: ${why}`,
    fix: 'the request may or may not have taken effect: check the result, and repeat the request if it had no effect',
  },
  RPC_FAILED: {
    text: ({ why }) => why,
    fix: 'see the error message from the remote peer',
  },

  // IPFS
  IPFS_UNREACHABLE: {
    text: ({ address, why }) => `IPFS is not reachable at ${address}: ${why}`,
    fix: 'start the IPFS daemon, or correct ipfs_connector.ipfshttp.node_multiaddress',
  },
  IPFS_FAILED: {
    text: ({ why }) => why,
    fix: 'fix the problem that IPFS reports and try again',
  },
  IPFS_NO_PROGRESS: {
    text: ({ cid, afterMs, asked, why }) =>
      `no block of ${cid} arrived for ${afterMs} ms: ${why ?? missingContentText(asked)}`,
    fix: 'connect the IPFS daemon to a node that has the content (see pin add --origins), or raise pin_timeout',
  },
  IPFS_NO_SPACE: {
    text: ({ cid, why }) => `no space left${cid && ` for ${cid}`}: ${why}`,
    fix: 'the pin will be reallocated to a peer with free space. If there is none, free disk space, raise the storage limit or add a peer',
  },
  IPFS_READ_ONLY: {
    text: ({ why }) => `the IPFS repository cannot be written: ${why}`,
    fix: 'check the disk of the IPFS repository and its permissions, and remount it read-write. The peer gets new pins again as soon as it can write',
  },
  IPFS_REJECTED: {
    text: ({ why }) => why,
    fix: 'the pin will be reallocated to a peer with another kind of IPFS node. If there is none, unpin the content or add it again in a supported codec',
  },
  NO_IPFS_DAEMON: {
    text: () =>
      'this peer uses the embedded IPFS node, so there is no daemon to proxy to: only pin/add, pin/rm, pin/ls, pin/update, add, cat, ls, get, files/stat, id, version, repo/stat and repo/gc are supported',
    fix: 'use one of the supported endpoints, or run an IPFS daemon and configure it in ipfs_connector.ipfshttp',
  },
  SHARDS_UNKNOWN: {
    text: ({ root, why }) =>
      `nothing was unpinned or moved: sharded content (${root}) may need these shards, and its Cluster DAG cannot be read: ${why}`,
    fix: 'check that IPFS is running, then retry. If the Cluster DAG is permanently lost, first unpin the sharded content that the error names, or add that content again',
  },
  CONTENT_NOT_HERE: {
    text: ({ cid, unreadable }) =>
      unreadable === undefined
        ? `the local IPFS node does not have all blocks of ${cid}`
        : `the local IPFS node cannot read a block of ${cid}: ${unreadable}`,
    fix: 'no action needed: the content is queued for fetching; `pin explain` shows the progress',
  },
  CONTENT_DAMAGED: {
    text: ({ cid, blocks, why }) =>
      `this peer's IPFS node has lost ${blocks} ${blocks === 1 ? 'block' : 'blocks'} of ${cid}: ${why}`,
    fix: 'check the disk. The blocks are refetched as soon as another peer has them: start a peer that holds the content, or add the content again',
  },
  PATH_NOT_FOUND: {
    text: ({ path }) => `${path} does not exist`,
    fix: 'check the names in the path, which are case-sensitive',
  },
  CONTENT_NOT_FOUND: {
    text: ({ cid, isPublishedOnly }) =>
      isPublishedOnly
        ? `${cid} is not published, and this gateway serves only published content`
        : `${cid} is not part of a pin on any reachable peer of this cluster`,
    fix: 'pin or publish it, or use a gateway that searches the IPFS network',
  },
  CONTENT_UNAVAILABLE: {
    text: ({ cid, why }) => `cannot read ${cid}: ${why}`,
    fix: 'retry later. `ipfs-cluster-ctl status` shows which peers hold a pin',
  },
  CONTENT_BLOCKED: {
    text: ({ path }) => `${path} has been blocked by the operator of this gateway`,
    fix: 'contact the operator',
  },
  SITE_NOT_FOUND: {
    text: ({ host }) => `no site is published at ${host}`,
    fix: 'list the sites with `ipfs-cluster-ctl sites ls`',
  },
  HOST_REFUSED: {
    text: ({ host, why }) => `cannot publish at ${host}: ${why}`,
    fix: 'follow the advice in the message, which depends on why the host was refused',
  },
  TAKEDOWN_NOT_FOUND: {
    text: ({ what }) => `there is no takedown for ${what}`,
    fix: 'list the takedowns with `ipfs-cluster-ctl denylist ls`',
  },
  PINNED_BY_USER: {
    text: ({ cid }) =>
      `a user has pinned ${cid} recursively in the local IPFS node, so it cannot also be pinned directly`,
    fix: 'no action needed: the content is pinned. To get a direct pin instead, remove the recursive pin with `ipfs pin rm`',
  },
  GC_MUST_WAIT: {
    text: ({ why }) => `garbage collection was skipped because it could delete content that is still needed: ${why}`,
    fix: 'follow the advice in the message, which depends on what would be deleted',
  },
  COPIES_PENDING: {
    text: ({ held, needed }) => `replica kept until the allocated peers hold the pin: pinned on ${held} of ${needed}`,
    fix: 'no action needed: this peer removes its replica once the allocated peers have pinned the content. `pin explain` shows what those peers are waiting for',
  },

  // Files, configuration, disk
  CONFIG_INVALID: {
    text: ({ file, problems }) => `${file}: ${problems.join('; ')}`,
    fix: 'correct the configuration; `ipfs-cluster-service doctor` checks all settings',
  },
  CONFIG_MISSING: {
    text: ({ file }) => `open ${file}: no such file or directory`,
    fix: 'if the peer has another directory, name it with --config or IPFS_CLUSTER_PATH. For a new peer, run `ipfs-cluster-service init` first',
  },
  CONFIG_UNREACHABLE: {
    text: ({ url, why }) => `could not fetch configuration from source: ${url}: ${why}`,
    fix: 'check the network and the server named by `source` in service.json, then try again',
  },
  LOCKED: {
    text: ({ folder, pid }) => `another process${pid ? ` (${pid})` : ''} is already using ${folder}`,
    fix: 'stop that process, or give this peer its own directory with --config',
  },
  WRONG_REPOSITORY: {
    text: ({ folder, expected, isMissing }) =>
      `this peer's IPFS repository${expected === 'unknown' ? '' : ` (ID: ${expected})`} is not in ${folder}, which holds ${isMissing ? 'none' : 'another one'}`,
    fix: 'mount its disk, or correct ipfs_connector.embedded.folder. To go on without that repository, as on a new disk, start once with CLUSTER_EMBEDDED_REPLACES (ipfs_connector.embedded.replaces) set to its ID, or to `unknown` if it has none. On ephemeral storage, leave it set to `any`',
  },
  IDENTITY_IN_USE: {
    text: ({ peer, place }) => `another process is running with this peer's identity (${peer}) at ${place}`,
    fix: 'stop one of the two processes. If this machine is a copy of another, run `ipfs-cluster-service reset` to give it its own identity',
  },
  ADDRESS_UNAVAILABLE: {
    text: ({ address, what, why }) => `${what}: cannot listen on ${address}: ${why}`,
    fix: 'listen on an address of this machine (`ip address` lists them), or bring its interface up. Behind NAT, the public address is not one of them',
  },
  PORT_IN_USE: {
    text: ({ address, what }) => `${what}: ${address} is already in use`,
    fix: 'stop the program that uses the address, or change the address in service.json',
  },
  DATA_DAMAGED: {
    text: ({ file, offset, why }) => `${file} is corrupt at byte ${offset}: ${why}`,
    fix: 'with raft, remove this peer from the cluster (`ipfs-cluster-ctl peers rm` on another peer). Run `state cleanup` here (the old data is renamed, not deleted), and rejoin with --join and a new token. If this is the only peer, save the pins with `state export --damaged`, and import them after the cleanup',
  },
  BACKUP_DAMAGED: {
    text: ({ file, why }) => `${file} is not an intact backup: ${why}`,
    fix: 'use another file, or salvage the readable pins with `ipfs-cluster-ctl pin import`',
  },
  PEER_FULL: {
    text: ({ why }) => why,
    fix: 'unpin content and run `ipfs-cluster-ctl ipfs gc`, enlarge the disk, or use or add another peer',
  },
  DISK_FAILED: {
    text: ({ file, why, isRead }) => `cannot ${isRead ? 'read' : 'write'} ${file}: ${why}`,
    fix: 'free up disk space or correct the file permissions, then restart the peer; no acknowledged write is lost',
    fixFor({ why, isRead }) {
      // LevelDB reports the text of EACCES, but not its code.
      if (/permission denied/i.test(why))
        return "give the files back to the user that runs the peer, with `sudo chown -R USER DIRECTORY` for the peer's directory, and try again. If they are that user's already, correct their permissions"
      // LevelDB syncs its directory, and fails where that is not supported.
      if (/IO error: .*: (Invalid argument|(Operation )?not supported)/i.test(why))
        return "the peer's databases need a file system that can sync directories, which some network and FUSE file systems cannot: move the directory to a local disk"
      return isRead ? 'correct the owner and permissions of the file, or check its disk, then try again' : undefined
    },
  },
  WRONG_CLUSTER: {
    text: ({ folder, why, writtenBy }) => `${folder} belongs to another ${writtenBy ? 'peer' : 'cluster'}: ${why}`,
    fix: 'if the peer ID has changed, restore the identity that wrote the log (identity.json, or CLUSTER_ID and CLUSTER_PRIVATEKEY). Otherwise use another directory, or run `state cleanup` (the old state is renamed, not deleted)',
  },
  SECOND_CLUSTER: {
    text: ({ peer, hasPins }) =>
      `split brain: ${peer} lists this peer as a member of its cluster, but this peer has lost or rolled back its raft log and has been running a second cluster` +
      (hasPins
        ? ', which has pins or accounts. To merge them: run `ipfs-cluster-service state export --backup --file side.backup` and `ipfs-cluster-service state cleanup`, ' +
          'start this peer, and run `ipfs-cluster-ctl restore --merge side.backup`'
        : '. If that cluster is empty, this peer gives it up at its next start'),
    fix: 'docs/operations/split-brain.md explains how to merge the two clusters',
  },
  TWO_HISTORIES: {
    text: ({ index, leader }) =>
      `split brain: the logs of this peer and of the cluster led by ${leader} diverged at entry ${index}. Both sides have acknowledged writes, so neither is discarded`,
    fix: 'merge the pins of this peer into the cluster as described in docs/operations/split-brain.md: `state export --backup`, `state cleanup`, join, `ipfs-cluster-ctl restore --merge`',
  },
  RECOVERY_REFUSED: {
    text: ({ peer, listed }) =>
      `this recovery could split the cluster in two: ${peer} ${
        {
          nowhere: 'is running, but is not among the survivors or the readmitted peers',
          peers: 'is running, and was not recovered with the same lists',
          readmit: 'is listed in --readmit, but has a log',
        }[listed]
      }`,
    fix: 'run `ipfs-cluster-service status` on that peer, and continue as docs/operations/majority-lost.md#if-the-recovery-is-refused describes',
  },
  NEWER_DATA: {
    text: ({ folder, version, format, known }) =>
      `${folder} was written by version ${version}, in format ${format}; this version reads formats up to ${known}`,
    fix: 'run the version that wrote the directory, or a newer one. To downgrade instead, follow docs/operations/upgrading.md#downgrading: a pinset backup from before the upgrade lacks all later pins',
  },
  GO_DATA: {
    text: ({ folder }) =>
      `${folder} contains the raft log of a Go peer (raft.db), which only the Go implementation can read`,
    fix: 'remove this peer with `ipfs-cluster-ctl peers rm` on another member, then start it with --bootstrap and the address of that member. If this is the only peer, run `state export` with the Go program, then `state cleanup` and `state import` with this program',
  },
  FORMER_DATA: {
    text: ({ folder, kind, isNewer }) =>
      kind === 'go'
        ? `${folder} holds the pinset of a Go peer, which only the Go implementation can read` +
          (isNewer
            ? '. A Go program has used it since this peer last ran, so it may have changes that this peer lacks'
            : '')
        : `${folder} holds the pinset of a ${kind} peer, but service.json selects the other consensus mode`,
    fix: 'start this peer with --bootstrap and the address of a running peer that has the pinset. For the only trusted peer of a collaborative cluster, that is a synced follower of your own. Only if no other peer or follower keeps its data, run `state export` with the former program and configuration, then `state import` with these. To do without that pinset, move its directory away',
  },
  PINSETS_DIFFER: {
    text: ({ peer, other, index }) =>
      `split brain: ${peer} and ${other} have different pinsets after log entry ${index}${index === 0 ? ': they run separate clusters' : ''}`,
    fix: 'if one of the two peers was moved to another cluster, remove that peer from its old cluster with `ipfs-cluster-ctl peers rm`, and from peer_addresses. Otherwise merge the two pinsets as described in docs/operations/split-brain.md',
  },
  PINSET_DIVERGED: {
    text: ({ index, majority, file }) =>
      `the pinset of this peer has diverged: after log entry ${index} it differs from that of the majority (${majority.join(', ')}), so this peer is out of service. ` +
      `${file === undefined ? 'Its pins are not saved in a file' : `Its pins are saved in ${file}`}. To merge them: stop this peer, run ` +
      `${file === undefined ? '`ipfs-cluster-service state export --backup --file side.backup` and ' : ''}\`ipfs-cluster-service state cleanup\`, ` +
      `start it with \`daemon --bootstrap\` and the address of a member, then run \`ipfs-cluster-ctl restore --merge ${file ?? 'side.backup'}\``,
    fix: 'use another peer until the pins of this peer have been merged into the cluster; docs/operations/split-brain.md has the details',
  },
  INTERNAL: {
    text: ({ why }) => why,
    fix: 'report this as a bug and include the log',
  },
}

/** The single error class for expected failures. Match on `code`, never on the message. */
export class ClusterError<C extends ErrorCode = ErrorCode> extends Error {
  readonly code: C
  readonly data: ErrorData<C>
  override readonly name = 'ClusterError'
  readonly #fix: string | undefined

  /**
   * `options.fix` replaces the code's usual fix, for a cause that needs another. It is not sent to peers or clients, so
   * advice for them belongs in the message.
   */
  constructor(code: C, data: ErrorData<C>, options?: ErrorOptions & { readonly fix?: string | undefined }) {
    super(ERRORS[code].text(data), options)
    this.code = code
    this.data = data
    this.#fix = options?.fix ?? ERRORS[code].fixFor?.(data)
  }

  get fix(): string {
    return this.#fix ?? ERRORS[this.code].fix
  }
}

export const badRequest = (why: string, cause?: unknown): ClusterError =>
  new ClusterError('BAD_REQUEST', { why }, cause === undefined ? undefined : { cause })

/**
 * Whether `err` is a ClusterError, optionally with the given code. Compares the error's name instead of using
 * `instanceof`, because a bundled program and its lazily loaded chunks each have their own copy of the class.
 */
export const isClusterError = <C extends ErrorCode = ErrorCode>(err: unknown, code?: C): err is ClusterError<C> =>
  err instanceof Error &&
  err.name === 'ClusterError' &&
  'code' in err &&
  (code === undefined ? Object.hasOwn(ERRORS, String(err.code)) : err.code === code)

/** The block that an upload has left out and the cluster could not supply, if that is the cause of an error. */
export const missingBlockOf = (err: unknown): string | undefined =>
  isClusterError(err, 'BAD_REQUEST') || isClusterError(err, 'CONTENT_UNAVAILABLE') ? err.data.missingBlock : undefined

/** The message of any thrown value. Never empty for an `Error`. */
export const errorText = (err: unknown): string => {
  if (err instanceof Error && err.message !== '') return err.message
  // Node throws an AggregateError without a message when connecting fails for every address of a hostname.
  if (err instanceof AggregateError && err.errors.length > 0)
    return err.errors.map((each) => errorText(each)).join('; ')
  return String(err)
}

/** Whether this release knows an error code received from another peer. */
export const isErrorCode = (code: string): code is ErrorCode => Object.hasOwn(ERRORS, code)

/** Whether `err` is a ClusterError with one of these codes. */
export const isOneOf = (err: unknown, codes: readonly string[]): boolean =>
  isClusterError(err) && codes.includes(err.code)
