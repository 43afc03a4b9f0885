export { formatTime, jsonString, pinTypeOf } from '@cluster/interface'
export type { Access, Route } from '@cluster/interface/api'
export { type Codec, filterBitsOf, parseJson, ROUTES, TAR_BODY_BYTES_MAX, TAR_PATHS_MAX } from '@cluster/interface/api'
