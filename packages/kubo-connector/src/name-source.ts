import { type NameSource, rootOf } from '@cluster/connector-kit'
import type { Deadline } from '@cluster/runtime'
import * as z from 'zod'
import { fileBody } from './dag-import.ts'
import type { KuboRpc } from './rpc.ts'

export const resolved = z.object({ Path: z.string() })
const routingValue = z.object({ Extra: z.base64() })
const inspected = z.object({
  Entry: z.object({ Value: z.string(), Sequence: z.string().regex(/^\d+$/) }),
  Validation: z.object({ Valid: z.boolean(), Reason: z.string() }),
})

/** A sequence number has 64 bits, which a JavaScript number would round. */
const sequenceAsText = (key: string, value: unknown, context?: { source?: string }): unknown =>
  key === 'Sequence' ? context?.source : value

/** Looks up one name per request: when Kubo follows a chain of names by itself, it reports no sequence numbers. */
export function nameSourceOf(rpc: KuboRpc, deadline: Deadline): NameSource {
  const call = (path: string) => ({ path, deadline, kind: 'long' }) as const
  return {
    async ipnsRecord(key) {
      const { Extra } = await rpc.json(routingValue, call(`routing/get?arg=/ipns/${key}`))
      // Some of Kubo's routers return a stored record without checking whether it has expired since.
      const inspect = { ...call(`name/inspect?verify=${key}`), body: fileBody(Buffer.from(Extra, 'base64')) }
      const { Entry, Validation } = await rpc.json(inspected, inspect, sequenceAsText)
      if (!Validation.Valid)
        throw new Error(`its IPNS record is invalid (${Validation.Reason}). Check the key, or publish the name again`)
      return { value: Entry.Value, sequence: BigInt(Entry.Sequence) }
    },
    // Kubo may have resolvers that the system lacks, such as one for .eth.
    dnsLink: async (domain) =>
      (await rpc.json(resolved, call(`name/resolve?arg=/ipns/${domain}&recursive=false&nocache=true`))).Path,
    resolve: async (path) => rootOf((await rpc.json(resolved, call(`resolve?arg=${encodeURIComponent(path)}`))).Path),
  }
}
