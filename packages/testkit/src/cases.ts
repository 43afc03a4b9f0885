/**
 * The `numRuns` of an expensive property test. It runs all its cases if `TEST_SEED` is set, as in `pnpm test:long` and
 * in a replay, and otherwise the first fifth.
 */
export const casesOf = (all: number): number => (process.env.TEST_SEED ? all : Math.ceil(all / 5))
