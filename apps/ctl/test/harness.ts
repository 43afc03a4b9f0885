/** What the tests of other packages take from this one. It is neither built nor published. */
export { EXIT } from '../src/client-error.ts'
export { loadCommands } from '../src/commands/index.ts'
export { changesOf, type MirrorSource, planMirror } from '../src/import/mirror-plan.ts'
export { Progress } from '../src/import/progress.ts'
export { realStopwatch } from '../src/wait.ts'
export { type RunResult, runProgram } from './run-program.ts'
export { startCluster } from './server.ts'
export { fakeTerminal, fakeTerminalOutput } from './terminal.ts'
