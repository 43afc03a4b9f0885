/** Former names that the first release exported. They stay importable, but should not be used. */

export type {
  /** @deprecated Use `HostParts`. */
  HostParts as HostDeps,
} from './host.ts'
export type {
  /** @deprecated Use `MdnsParts`. */
  MdnsParts as MdnsDeps,
} from './mdns.ts'
