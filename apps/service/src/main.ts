/** The entry point of the bundle. */
export * as pluginApi from './plugin.ts'
export { main } from './program.ts'
