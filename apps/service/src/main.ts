/** The entry point of the bundle. It exports what the executable in `bin/` and oclif need. */
export { COMMANDS } from './commands/index.ts'
export { main } from './program.ts'
