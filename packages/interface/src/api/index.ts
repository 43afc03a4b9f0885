/** The table of operations, and the codecs of their values. */

export { ACCOUNT_HEADER, type Access, missingScope } from './access.ts'
export type { BodySchema, BodyZod } from './body-schema.ts'
export { stateChange } from './change-json.ts'
export { anyJson, type Codec, type Components, type JsonSchema } from './codec.ts'
export { editJson } from './edit-json.ts'
export { HANDLER_NAMES, PEER_CALL_NAMES, withRefusals } from './handlers.ts'
export { asList, asObject, asString, asStrings, parseJson } from './json-values.ts'
export type { Arguments, Options, ValueIn } from './method-types.ts'
export type { Answer, Method, Operation, PeerCall, Route } from './operation.ts'
export type { WhoAmI } from './operations/accounts.ts'
export {
  addedOutput,
  CID_CHARACTERS_MAX,
  MISSING_BLOCKS_MAX,
  SYMLINK_BYTES_MAX,
  TAR_BODY_BYTES_MAX,
  TAR_PATHS_MAX,
} from './operations/content.ts'
export { backupLine, GROUP } from './operations/history.ts'
export type { LocalExplanation } from './operations/pins.ts'
export {
  ADD_OPTIONS,
  CONSISTENT,
  DEGRADED,
  DRY_RUN,
  EXPIRES_BEFORE,
  invalid,
  isOption,
  LARGEST,
  LOCAL,
  MISPLACED,
  NEWEST,
  OBJECTS,
  type Option,
  type Parameter,
  PIN_OPTIONS,
  PIN_TYPE_FILTER,
  RECORDS,
  SELECTION,
  SINCE,
  SKIP,
  SORT,
  STATUS_FILTER,
  UNAVAILABLE,
  UNDER_REPLICATED,
  UNKNOWN_SIZES_HEADER,
} from './parameters.ts'
export { formatTypeFilter, storedPin, submittedPin } from './pin-json.ts'
export type { Plain } from './plain.ts'
export * as s from './schema.ts'
export { filterBitsOf, formatStatusFilter, globalPinInfo, STATUS_FILTER_NAMES } from './status-json.ts'
export { type AnswerOf, handlerName, OPERATIONS, ROUTES, type RouteName, type ValueOf } from './table.ts'
