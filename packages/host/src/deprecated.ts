/**
 * Names that the first release exported and that have since been replaced. They can still be imported, but should not
 * be used.
 */

export type {
  /** @deprecated Use `HostDeps`. */
  HostDeps as HostParts,
} from './host.ts'
export {
  /** @deprecated Use `onDuplicateIdentity`. */
  onDuplicateIdentity as onTwin,
} from './instances.ts'
export type {
  /** @deprecated Use `MdnsDeps`. */
  MdnsDeps as MdnsParts,
} from './mdns.ts'
export {
  /** @deprecated Use `fastNoise`. */
  fastNoise as thriftyNoise,
} from './noise-crypto.ts'
export {
  /** @deprecated Use `pacedYamux`. */
  pacedYamux as thriftyYamux,
} from './yamux/index.ts'
