import { parseHeaders } from './headers/rules.ts'

export { asksForPassword, HEADERS_BYTES_MAX } from './headers/rules.ts'

/**
 * Returns a message for each line of a `_headers` file that the gateway ignores, wholly or in part. The first
 * `HEADERS_BYTES_MAX + 1` bytes of the file are enough.
 */
export const checkHeaders = (bytes: Uint8Array): string[] => parseHeaders(bytes).problems
