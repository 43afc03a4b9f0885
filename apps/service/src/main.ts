/** The entry point of the bundle. */
export * as pluginApi from './plugin.ts'
export { main } from './program.ts'

/** The `main` of ipfs-cluster-follow, which shares the bundle. */
export const follow = async (argv: readonly string[]): Promise<number> =>
  (await import('./follow/program.ts')).main(argv)
