import type { AddedOutput, Alert, Metric } from '@cluster/interface'
import { formatTime, jsonIdList, jsonList, jsonString, jsonStrings } from '@cluster/interface'
import type { Codec } from './codec.ts'
import { asBigInt, asBoolean, asList, asObject, asOptionalString, asString, asStrings, asTime } from './json-values.ts'

const metricFields = (m: Metric): string =>
  `"name":${jsonString(m.name)},"peer":"${m.peer}","value":${jsonString(m.value)},"expire":${m.expire}` +
  `,"valid":${m.valid},"weight":${m.weight},"partitionable":${m.partitionable},"received_at":${m.receivedAt}`

const decodeMetric = (json: unknown): Metric => {
  const o = asObject(json)
  return {
    name: asString(o.name),
    peer: asString(o.peer),
    value: asString(o.value),
    expire: asBigInt(o.expire),
    valid: asBoolean(o.valid),
    weight: asBigInt(o.weight),
    partitionable: asBoolean(o.partitionable),
    receivedAt: asBigInt(o.received_at),
  }
}

/** The latest value of a metric on each peer. */
export const metrics: Codec<readonly Metric[]> = {
  name: 'Metrics',
  encode: (list) => jsonList(list, (metric) => `{${metricFields(metric)}}`),
  decode: (json) => asList(json).map(decodeMetric),
}

/** A list of alerts, newest first. An alert is raised when a peer's metric expires. */
export const alerts: Codec<readonly Alert[]> = {
  name: 'Alerts',
  encode: (list) =>
    jsonList(list, (alert) => `{${metricFields(alert)},"triggered_at":"${formatTime(alert.triggeredAt)}"}`),
  decode: (json) =>
    asList(json).map((item) => ({ ...decodeMetric(item), triggeredAt: asTime(asObject(item).triggered_at) ?? 0n })),
}

export const metricNames: Codec<readonly string[]> = { name: 'MetricNames', encode: jsonStrings, decode: asStrings }

export const logLines: Codec<readonly string[]> = { name: 'LogLines', encode: jsonStrings, decode: asStrings }

export const version: Codec<string> = {
  name: 'Version',
  encode: (text) => `{"version":${jsonString(text)}}`,
  decode: (json) => asString(asObject(json).version),
}

/** A JSON Web Token that replaces the username and password. */
export const token: Codec<string> = {
  name: 'Token',
  encode: (text) => `{"token":${jsonString(text)}}`,
  decode: (json) => asString(asObject(json).token),
}

/** One line of the response to `POST /add`. Progress lines have no CID. */
export const addedOutput: Codec<AddedOutput> = {
  name: 'AddedOutput',
  encode: ({ name, cid, bytes, size, allocations, existed }) =>
    `{"name":${jsonString(name)},"cid":${cid === undefined ? 'null' : `"${cid}"`}${bytes ? `,"bytes":${bytes}` : ''}` +
    `${size ? `,"size":${size}` : ''}${allocations?.length ? `,"allocations":${jsonIdList(allocations)}` : ''}` +
    `${existed ? ',"existed":true' : ''}}`,
  decode: (json) => {
    const o = asObject(json)
    return {
      name: asString(o.name),
      cid: asOptionalString(o.cid),
      bytes: o.bytes === undefined ? undefined : asBigInt(o.bytes),
      size: o.size === undefined ? undefined : asBigInt(o.size),
      allocations: Array.isArray(o.allocations) ? asStrings(o.allocations) : undefined,
      ...(o.existed === true && { existed: true }),
    }
  },
}

/** Log levels, in the syntax of `--loglevel`. */
export const logLevels: Codec<string> = {
  name: 'LogLevels',
  encode: (levels) => `{"levels":${jsonString(levels)}}`,
  decode: (json) => asString(asObject(json).levels),
}
