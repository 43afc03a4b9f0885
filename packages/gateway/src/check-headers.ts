import { ENCODED_HEAD_BYTES, isCoding, isEncoded } from './codings.ts'
import { type HeaderRule, headersFor, parseHeaders } from './headers/rules.ts'

export { asksForPassword } from './headers/rules.ts'

interface Files {
  readonly paths: readonly string[]
  /** Returns up to `length` bytes from the start of a file. */
  readonly read: (path: string, length: number) => Uint8Array
}

/** Names the first file of each case in which valid rules may not do what their author meant. */
function doubtsAbout(rules: readonly HeaderRule[], { paths, read }: Files): string[] {
  const names = ['content-encoding', 'content-security-policy']
  const relevant = rules.filter(({ headers }) => headers.some(({ name }) => names.includes(name)))
  const policyRules = relevant.filter(({ headers }) => headers.some(({ name }) => name === names[1]))
  let plain: string | undefined
  let joined: string | undefined
  for (const path of relevant.length > 0 ? paths : []) {
    const headers = headersFor(relevant, '', path.split('/'))
    const coding = headers?.get('content-encoding')?.at(-1)
    if (plain === undefined && isCoding(coding) && !isEncoded(coding, read(path, ENCODED_HEAD_BYTES)))
      plain = `content-encoding is ignored for files that are not stored as ${coding}, such as ${JSON.stringify(path)}`
    if (policyRules.length > 1 && (headers?.get('content-security-policy')?.length ?? 0) > 1)
      joined ??= `${JSON.stringify(path)} gets several content-security-policy values, and browsers enforce them all: to replace one, write "! Content-Security-Policy" above the later one`
  }
  return [plain ?? [], joined ?? []].flat()
}

/**
 * Returns a message for each line of a `_headers` file that the gateway ignores, wholly or in part, and with `files` also
 * for rules that do not fit the site. The first `HEADERS_BYTES_MAX + 1` bytes of the file are enough.
 */
export function checkHeaders(bytes: Uint8Array, files?: Files): string[] {
  const { rules, problems } = parseHeaders(bytes)
  return files === undefined ? problems : [...problems, ...doubtsAbout(rules, files)]
}
