import { jsonStrings, type MoveCount, type MoveProgress, type Moves } from '@cluster/interface'
import type { Codec } from './codec.ts'
import { asBoolean, asNumber, asObject, asStrings, type JsonObject, optionalField } from './json-values.ts'

const progressFields = ({ bytesLeft, bytesPerSecond, secondsLeft, isPaused }: MoveProgress): string =>
  `"bytes_left":${bytesLeft}${optionalField('bytes_per_second', bytesPerSecond, String)}` +
  `${optionalField('seconds_left', secondsLeft, String)},"paused":${isPaused}`

const decodeProgress = (o: JsonObject): MoveProgress => ({
  bytesLeft: asNumber(o.bytes_left),
  ...(o.bytes_per_second !== undefined && { bytesPerSecond: asNumber(o.bytes_per_second) }),
  ...(o.seconds_left !== undefined && { secondsLeft: asNumber(o.seconds_left) }),
  isPaused: asBoolean(o.paused),
})

/** The optional `progress` field of a drain, a removal or a rebalance. */
export const progressField = {
  encode: (progress: MoveProgress | undefined): string =>
    optionalField('progress', progress, (value) => `{${progressFields(value)}}`),
  decode: ({ progress }: JsonObject): { progress?: MoveProgress } =>
    progress === undefined ? {} : { progress: decodeProgress(asObject(progress)) },
}

const encodeCount = ({ pins, bytes }: MoveCount): string => `{"pins":${pins},"bytes":${bytes}}`
const decodeCount = (json: unknown): MoveCount => {
  const { pins, bytes } = asObject(json ?? {})
  return { pins: asNumber(pins), bytes: asNumber(bytes) }
}

export const moves: Codec<Moves> = {
  name: 'Moves',
  encode: (value) =>
    `{"copying":${encodeCount(value.copying)},"waiting":${encodeCount(value.waiting)},${progressFields(value)}` +
    `${optionalField('limit', value.limit, String)},"ignored_by":${jsonStrings(value.ignoredBy)}}`,
  decode: (json) => {
    const o = asObject(json)
    return {
      copying: decodeCount(o.copying),
      waiting: decodeCount(o.waiting),
      ...decodeProgress(o),
      ...(o.limit !== undefined && { limit: asNumber(o.limit) }),
      ignoredBy: asStrings(o.ignored_by),
    }
  },
}
