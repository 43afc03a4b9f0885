import { type Block, ClusterError, type PeerId } from '@cluster/interface'
import { answers, type Handlers } from '@cluster/rpc'
import { releaseBuffer } from '@cluster/runtime/buffers'
import { featuresOfNode, type ToldKind } from './member-nodes.ts'
import { type PeerMethods, peerMethods, UNCONDITIONAL } from './methods.ts'
import type { LocalPeer } from './remote-peers.ts'
import type { BatchMessage } from './uploads.ts'

/** Handlers that work before the local peer exists. */
export interface EarlyHandlers {
  /** Answers the consensus provider of a peer that is deciding how to start. */
  readonly handshake?: ((from: PeerId, message: string) => string) | undefined
  /** Receives a pubsub message that was sent by RPC. By default, it is dropped. */
  readonly deliver?: (from: PeerId, topic: string, data: Uint8Array) => void
  /** Returns undefined to leave the call to the local peer. */
  readonly requireCredentials?: () => Promise<void> | undefined
  readonly prepareAccountsUpgrade?: (version: number) => Promise<void> | undefined
  readonly hasNewData?: boolean
  readonly node?: () => ToldKind
}

const starting = (): never => {
  throw new ClusterError('STARTING', {})
}

/** Creates the RPC handlers, which delegate to the local peer. `local` may throw while the peer is starting. */
export function peerHandlers(local: () => LocalPeer, early: EarlyHandlers = {}): Required<Handlers<PeerMethods>> {
  const { handshake = starting, deliver, requireCredentials, prepareAccountsUpgrade } = early
  return {
    ...answers(peerMethods, local),
    'Cluster.RequireCredentials': async (_, context) =>
      noReply(requireCredentials?.() ?? local().requireCredentials(context)),
    'Cluster.PrepareAccountsV2': async (_, context) =>
      noReply(prepareAccountsUpgrade?.(2) ?? local().prepareAccountsUpgrade(context)),
    'Cluster.PrepareAccountsV3': async (_, context) =>
      noReply(prepareAccountsUpgrade?.(3) ?? local().prepareAccountsV3(context)),
    'Cluster.IDStream': async function* (_, context) {
      yield await local().info(context)
    },
    'Cluster.Peers': async function* (_, context) {
      yield* local().peers(context)
    },
    'Cluster.RecoverAllLocal': async function* (_, context) {
      for await (const infos of local().recoverAllLocal(context)) yield* infos
    },
    'Cluster.RecoverLocal': async (cid, context) => local().recover(cid, context),
    'PinTracker.StatusAll': async function* (filters, context) {
      for await (const infos of local().statusAll(await firstOr(filters, 0), context)) yield* infos
    },
    'PinTracker.StatusLists': async function* (filters, context) {
      yield* local().statusAll(await firstOr(filters, 0), context)
    },
    'PinTracker.ReplicaReport': async function* (requests, context) {
      yield* local().replicaReport(await firstOr(requests, { index: 0, isVerified: false, notes: [] }), context)
    },
    // biome-ignore lint/correctness/useYield: a stream without replies: its end is the answer.
    'IPFSConnector.BlockStream': async function* (blocks, context) {
      await local().blockStream(releasing(blocks, itself), context)
    },
    // biome-ignore lint/correctness/useYield: a stream without replies: its end is the answer.
    'Upload.StoreBatch': async function* (messages, context) {
      await local().storeBatch(releasing(messages, blockIn), context)
    },
    'Upload.StoreAll': async (upload, context) => {
      try {
        return await noReply(local().storeAll(upload, context))
      } finally {
        for (const { data } of upload.blocks) releaseBuffer(data)
      }
    },
    'Cluster.Publish': async ({ topic, data }, { from }) => void deliver?.(from, topic, data),
    'Consensus.Write': async ({ decidedAt, ...write }, context) => {
      const peer = local()
      if (peer.write === undefined)
        throw new ClusterError('CONSENSUS_UNSUPPORTED', { what: 'forward a write', capability: 'leader' })
      return peer.write({ ...write, decidedAt: decidedAt === UNCONDITIONAL ? undefined : decidedAt }, context)
    },
    'Consensus.LogPin': async (pin, context) => noReply(local().logPin(pin, context)),
    'Consensus.LogUnpin': async (pin, context) => noReply(local().logUnpin(pin, context)),
    'Consensus.LogDecision': async ({ type, pin, decidedAt, trace, operation }, context) => {
      if (type !== 'pin' && type !== 'unpin')
        throw new ClusterError('BAD_REQUEST', { why: `unknown write type "${type}"` })
      const options = { ...context, trace, operation, decidedAt: decidedAt === UNCONDITIONAL ? undefined : decidedAt }
      return noReply(type === 'pin' ? local().logPin(pin, options) : local().logUnpin(pin, options))
    },
    'Consensus.LogEntries': async (entries, context) => {
      const peer = local()
      if (peer.logEntries !== undefined) return peer.logEntries(entries, context)
      throw new ClusterError('CONSENSUS_UNSUPPORTED', { what: 'commit a batch', capability: 'batch writes' })
    },
    'Consensus.LogCommands': async (commands, context) => {
      const peer = local()
      if (peer.logCommands !== undefined) return peer.logCommands(commands, context)
      throw new ClusterError('CONSENSUS_UNSUPPORTED', { what: 'change accounts', capability: 'accounts' })
    },
    'Consensus.Features': async () => featuresOf(early),
    'Consensus.Standing': async (theirs, { from }) => handshake(from, theirs),
  }
}

const featuresOf = ({ hasNewData, node }: EarlyHandlers): string[] => [
  'accounts-v3',
  ...(hasNewData ? ['new-data'] : []),
  ...(node ? featuresOfNode(node()) : []),
]

/** Go replies to these methods with an empty struct. */
async function noReply(work: Promise<void>): Promise<undefined> {
  await work
  return undefined
}

const itself = (block: Block): Block => block
const blockIn = ({ block }: BatchMessage): Block | undefined => block

/** A handler owns the bytes that were decoded for it. This releases each block once the next is asked for. */
async function* releasing<T>(args: AsyncIterable<T>, blockOf: (arg: T) => Block | undefined): AsyncIterable<T> {
  for await (const arg of args) {
    try {
      yield arg
    } finally {
      const block = blockOf(arg)
      if (block !== undefined) releaseBuffer(block.data)
    }
  }
}

async function firstOr<T>(items: AsyncIterable<T>, fallback: T): Promise<T> {
  for await (const item of items) return item
  return fallback
}
