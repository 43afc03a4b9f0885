/**
 * Building blocks for the service.json schemas. Each package defines the schemas of its own keys, and the service
 * combines them.
 */
export {
  httpAddresses,
  multiaddress,
  multiaddresses,
  normalizeMultiaddr,
} from './addresses.ts'
export {
  about,
  defaultOf,
  describedAs,
  durationAtLeast,
  type FieldMeta,
  orDefault,
  positiveInt,
  refuseKey,
  refuseValue,
  wholeNumber,
  withoutEffect,
} from './keys.ts'
