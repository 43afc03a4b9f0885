/** Options for Vitest's `it` and `describe`. The summary of the test commands groups skipped tests by `skipReason`. */
export interface Skip {
  readonly skip: boolean
  readonly meta: Readonly<Record<string, string>>
}

/** Skips a test or suite if there is a reason to: `describe('Kubo', skipFor(await kuboMissing()), …)`. */
export const skipFor = (reason: string | undefined): Skip =>
  reason === undefined ? { skip: false, meta: {} } : { skip: true, meta: { skipReason: reason } }

/** Skips a test or suite on machines that lack something: `it('…', needs('Chromium', hasChromium), …)`. */
export const needs = (what: string, isAvailable: boolean): Skip => skipFor(isAvailable ? undefined : `needs ${what}`)

export const NEEDS_LINUX = needs('Linux', process.platform === 'linux')
export const NEEDS_ROOT = needs('root on Linux', process.platform === 'linux' && process.getuid?.() === 0)
