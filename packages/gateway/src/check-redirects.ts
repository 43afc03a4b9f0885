import { parseRedirects, REDIRECTS_BYTES_MAX, TOO_LARGE } from './redirects.ts'

/** Returns why the gateway would reject a `_redirects` file, or undefined. `read` is not called for an oversized file. */
export const redirectsProblem = (size: number, read: () => string): string | undefined =>
  (size > REDIRECTS_BYTES_MAX ? TOO_LARGE : parseRedirects(read())).problem
