/** What the tests of other packages take from this one. It is neither built nor published. */
export { EXIT } from '../src/client-error.ts'
export { loadCommands } from '../src/commands/index.ts'
export { realStopwatch } from '../src/wait.ts'
export { type RunResult, runProgram } from './run-program.ts'
export { startCluster } from './server.ts'
export { fakeTerminal, fakeTerminalOutput } from './terminal.ts'
