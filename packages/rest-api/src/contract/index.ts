export { formatTime, jsonString, PATH_NAMESPACES, parseTime, pinTypeOf } from '@cluster/interface'
export type { Access, Answer, Method, Parameter, Route } from '@cluster/interface/api'
export {
  type AnswerOf,
  anyJson,
  type Codec,
  filterBitsOf,
  parseJson,
  ROUTES,
  type RouteName,
  TAR_BODY_BYTES_MAX,
  TAR_PATHS_MAX,
  type ValueOf,
} from '@cluster/interface/api'
