import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { isDeepStrictEqual } from 'node:util'
import { MemoryLogger } from '@cluster/testkit'
import { expect, it } from 'vitest'
import * as z from 'zod'
import { serviceSchema } from '../../src/config/schema.ts'
import { type Json, type JsonObject, leaves, valueAt } from '../../src/config/walk.ts'
import { initialise } from '../../src/init/initialise.ts'
import { temporaryFolder } from '../folder.ts'

const ofApis = (key: string, value: Json) => ({ [`api.restapi.${key}`]: value, [`api.pinsvcapi.${key}`]: value })

/** The only keys whose absence, unless it is an error, differs from what `init` writes. Each has its absent value. */
const DIFFERENT: Readonly<Record<string, Json | undefined>> = {
  // A peer does not start without the key.
  'cluster.secret': '',
  // These delete less, trust fewer, or contact fewer.
  'cluster.auto_gc': false,
  'cluster.enable_relay_hop': false,
  'consensus.crdt.trusted_peers': [],
  'informer.disk.gc_when_full': undefined,
  'ipfs_connector.embedded.network': 'private',
  'ipfs_connector.embedded.routers': undefined,
  'ipfs_connector.embedded.storage_max': '10GB',
  'observations.tracing.sampling_prob': 0,
  ...ofApis('cors_allow_credentials', false),
  ...ofApis('cors_exposed_headers', []),
  // An empty list means what `init` writes.
  ...ofApis('cors_allowed_origins', []),
  ...ofApis('cors_allowed_methods', []),
  // These have Go's meaning, and protect nothing.
  'cluster.resource_manager.enabled': false,
  'consensus.raft.commit_retries': 0,
  'informer.pinqueue.weight_bucket_size': 0,
  'informer.tags.tags': {},
  'observations.tracing.service_name': '',
}

async function writtenBy(ipfs: string, consensus: string): Promise<JsonObject> {
  const folder = temporaryFolder()
  const env = { CLUSTER_GATEWAY_DOMAINS: 'localhost', CLUSTER_S3_DOMAINS: 'localhost' }
  await initialise({
    session: { folder, env, force: false, logger: new MemoryLogger() },
    ...{
      ipfs,
      consensus,
      datastore: 'pebble',
      source: undefined,
      peers: undefined,
      seed: { seed: undefined, index: undefined, expect: undefined },
    },
    ...{ customSecret: false, randomPorts: false, input: new PassThrough(), output: new PassThrough(), say: () => {} },
  })
  return JSON.parse(readFileSync(join(folder, 'service.json'), 'utf8'))
}

it('a missing key means what init writes, or something safer', async () => {
  const different: Record<string, unknown> = {}
  const unvisited = new Set([...leaves(serviceSchema)].map(({ path }) => path.join('.')))
  for (const written of [await writtenBy('kubo', 'raft'), await writtenBy('embedded', 'crdt')]) {
    for (const { path, schema } of leaves(serviceSchema)) {
      if (valueAt(written, path.slice(0, -1)) === undefined) continue
      unvisited.delete(path.join('.'))
      const absent = z.safeParse(schema, undefined)
      if (absent.success && !isDeepStrictEqual(absent.data, z.parse(schema, valueAt(written, path))))
        different[path.join('.')] = z.encode(schema, absent.data)
    }
  }
  expect([...unvisited]).toEqual([])
  expect(different).toStrictEqual(DIFFERENT)
})
