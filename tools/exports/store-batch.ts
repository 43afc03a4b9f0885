import { expectTypeOf } from 'vitest'
import type { ComposedPeer, createRemotePeers, LocalPeer, RemotePeers } from '../../packages/core/src/index.ts'

/** Fails to compile if a `storeBatch`, or a call of one, that was written against 1.1.0 or 1.2.0 does. */

type Batch<Flags> = AsyncIterable<{ header: { upload: string; blocks: [] } & Flags; block: undefined }>

/** Release 1.1.0 promises an implementation that `fetches` is set. */
export const reads: [Pick<RemotePeers, 'storeBatch'>, Pick<LocalPeer, 'storeBatch'>] = [
  {
    async storeBatch(_peer, messages) {
      for await (const { header } of messages) if (header) expectTypeOf(header.fetches).toEqualTypeOf<boolean>()
    },
  },
  {
    async storeBatch(messages) {
      for await (const { header } of messages) if (header) expectTypeOf(header.fetches).toEqualTypeOf<boolean>()
    },
  },
]

/** An implementation for 1.2.0 reads `restBytes`, and may pass the messages on to the library. */
export const forwards = (inner: ReturnType<typeof createRemotePeers>): RemotePeers => ({
  ...inner,
  async storeBatch(peer, messages, options) {
    for await (const { header } of messages) expectTypeOf(header?.restBytes).toEqualTypeOf<number | undefined>()
    await inner.storeBatch(peer, messages, options)
  },
})

/** A caller for 1.1.0 sets `fetches`, and one for 1.2.0 need not. */
export async function calls(
  remote: ReturnType<typeof createRemotePeers>,
  local: ComposedPeer['local'],
  messages: Batch<{ fetches: boolean }> | Batch<{ restBytes: number }>,
): Promise<void> {
  await remote.storeBatch('peer', messages)
  await local.storeBatch(messages, { from: 'peer' })
}
