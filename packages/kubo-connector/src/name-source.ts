import { type NameSource, rootOf } from '@cluster/connector-kit'
import type { Deadline } from '@cluster/runtime'
import * as z from 'zod'
import type { KuboRpc } from './rpc.ts'

export const resolved = z.object({ Path: z.string() })
const routingValue = z.object({ Extra: z.base64() })

/** Looks up one name per request: when Kubo follows a chain of names by itself, it reports no sequence numbers. */
export function nameSourceOf(rpc: KuboRpc, deadline: Deadline): NameSource {
  const call = (path: string) => ({ path, deadline, kind: 'long' }) as const
  return {
    async ipnsRecords(key) {
      const { Extra } = await rpc.json(routingValue, call(`routing/get?arg=/ipns/${key}`))
      return [Buffer.from(Extra, 'base64')]
    },
    // Kubo may have resolvers that the system lacks, such as one for .eth.
    dnsLink: async (domain) =>
      (await rpc.json(resolved, call(`name/resolve?arg=/ipns/${domain}&recursive=false&nocache=true`))).Path,
    resolve: async (path) => rootOf((await rpc.json(resolved, call(`resolve?arg=${encodeURIComponent(path)}`))).Path),
  }
}
