/**
 * Codecs for the two msgpack dialects that Go peers use. TypeScript types are inferred from the schema.
 *
 * @example
 * ```ts
 * import { field, struct, text, uint64 } from '@cluster/msgpack'
 *
 * // In Go: struct { Name string `codec:"n"`; Size uint64 `codec:"s"` }
 * const file = struct('ugorji', { name: field('n', text()), size: field('s', uint64()) })
 * const bytes = file.encode({ name: 'cat.jpg', size: 2n ** 60n })
 * console.log(file.decode(bytes).size) // 1152921504606846976n
 * ```
 */

export { type Codec, type CodecOf, codec, mapped, written } from './codec.ts'
export { array, type CollectionOptions, map, record } from './collections.ts'
export { Decoder, type DecoderOptions } from './decoder.ts'
export { deltaList } from './delta-list.ts'
export { MsgpackError, type MsgpackErrorCode } from './errors.ts'
export { Reader } from './reader.ts'
export {
  bool,
  bytes,
  bytesView,
  checked,
  empty,
  float64,
  ignored,
  int,
  int64,
  nullable,
  text,
  uint,
  uint64,
} from './scalars.ts'
export {
  type Dialect,
  type Field,
  type FieldOptions,
  type FieldsOf,
  field,
  optional,
  own,
  type StructOptions,
  struct,
} from './struct.ts'
export { binaryTime, compactTime, type ZonedTime } from './time.ts'
export { Writer } from './writer.ts'
