import { decodeFileName } from '@cluster/interface'
import { decodePercent } from '@cluster/runtime/text'

/** Decodes a value such as `utf-8''na%C3%AFve` (RFC 8187), which some libraries send for non-ASCII names. */
const extendedValue = (value: string): string | undefined => {
  const [, encoded] = /^(?:utf-8|us-ascii)'[^']*'(.*)$/i.exec(value) ?? []
  return encoded === undefined ? undefined : decodePercent(encoded, decodeFileName)
}

/**
 * Unescapes special characters. As in Go, a backslash before any other character is literal, because some Windows
 * programs send `C:\photos\a.png` unescaped.
 */
const unescaped = (quoted: string): string => quoted.replace(/\\([()<>@,;:\\"/[\]?=])/g, '$1')

/** Parses the parameters of a header such as `form-data; name="file"; filename="a\"b"`. Names are lowercased. */
export const headerParameters = (value: string): ReadonlyMap<string, string> => {
  const parameters = new Map<string, string>()
  const extended = new Map<string, string>()
  for (const [, name = '', quoted, plain = ''] of value.matchAll(
    /;\s*([^\s=;]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s;]*))/g,
  )) {
    const text = quoted === undefined ? plain : unescaped(quoted)
    const decoded = name.endsWith('*') ? extendedValue(text) : undefined
    if (decoded === undefined) parameters.set(name.toLowerCase(), text)
    else extended.set(name.slice(0, -1).toLowerCase(), decoded)
  }
  // If a client sends both `filename*` (extended) and `filename`, the extended value wins. The plain value is only a
  // fallback for older servers.
  return new Map([...parameters, ...extended])
}

/** The text before the first parameter, in lower case. */
export const headerToken = (value: string): string => (value.split(';', 1)[0] ?? '').trim().toLowerCase()
