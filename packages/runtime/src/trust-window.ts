/** How long uploads, backups and repairs rely on a block that was found intact, instead of reading it again. */
export const TRUST_WINDOW_MS = 7 * 24 * 3_600_000
