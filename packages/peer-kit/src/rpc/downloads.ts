/** A peer reports the roots of at most this many downloads. */
export const DOWNLOADS_MAX = 10_000
