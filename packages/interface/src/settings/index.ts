/**
 * What the schemas of service.json are made of. Each package has the schemas of the keys that it uses, and the service
 * puts the file together from them.
 */
export { httpAddresses, multiaddress, multiaddresses, typedMultiaddr } from './addresses.ts'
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
