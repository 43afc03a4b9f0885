import * as z from 'zod'
import { ipfsHttpConfig } from '../config.ts'

const UNITS: Readonly<Record<string, number>> = {
  '': 1,
  K: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
  P: 1e15,
  KI: 2 ** 10,
  MI: 2 ** 20,
  GI: 2 ** 30,
  TI: 2 ** 40,
  PI: 2 ** 50,
}
const SIZE = /^(\d+(?:\.\d*)?|\.\d+)\s*([KMGTP]I?|)B?$/

/** Bytes of a size as Kubo writes it: `10GB`, `512MiB`, `1000`, also in lower case. Undefined if it is none. */
export const bytesOf = (text: string): number | undefined => {
  const [, digits, unit] = SIZE.exec(text.trim().toUpperCase()) ?? []
  const factor = UNITS[unit ?? '']
  return digits === undefined || factor === undefined ? undefined : Math.round(Number(digits) * factor)
}

const common = ipfsHttpConfig.shape
const addresses = z.union([z.array(z.string()), z.string().transform((text) => (text === '' ? [] : [text]))])

/** The section `ipfs_connector.embedded` of service.json: an IPFS node inside the cluster peer, instead of a daemon. */
export const embeddedSection = z.strictObject({
  folder: z
    .string()
    .min(1)
    .default('ipfs')
    .describe('Folder of the content, the pins and the key of the node, relative to the configuration folder.'),
  listen_multiaddress: addresses
    .default(['/ip4/0.0.0.0/tcp/4001', '/ip6/::/tcp/4001'])
    .describe('Where other IPFS nodes reach this one, over TCP.'),
  announce_multiaddress: addresses
    .default([])
    .describe(
      'Where others reach the node, if that is not where it listens, as behind a mapping to another port. ' +
        'Empty: all addresses of this machine are told.',
    ),
  storage_max: z
    .string()
    .refine((text) => bytesOf(text) !== undefined, {
      error: ({ input }) => `invalid size ${JSON.stringify(input)}: write it as 10GB or 512MiB`,
    })
    .default('10GB')
    .describe(
      'Size of the content beyond which nothing more is stored. New pins go to the peers with the most space left.',
    ),
  connect_swarms_delay: common.connect_swarms_delay,
  ipfs_request_timeout: common.ipfs_request_timeout,
  pin_timeout: common.pin_timeout,
  informer_trigger_interval: common.informer_trigger_interval,
  unpin_disable: common.unpin_disable,
})

/**
 * Reads `embeddedSection` for `EmbeddedConnector`. The addresses may also have the names of the result, in the plural.
 * Durations are Go's text in the file and milliseconds here; 0 means no limit.
 */
export const embeddedConfig = embeddedSection
  .extend({
    listen_multiaddresses: z.array(z.string()).min(1).optional(),
    announce_multiaddresses: z.array(z.string()).optional(),
  })
  .transform(({ listen_multiaddress, announce_multiaddress, ...config }) => ({
    ...config,
    listen_multiaddresses: config.listen_multiaddresses ?? listen_multiaddress,
    announce_multiaddresses: config.announce_multiaddresses ?? announce_multiaddress,
  }))
export type EmbeddedConfig = z.output<typeof embeddedConfig>
