/** What other packages' tests and the docs' generators take from this package. It is neither built nor published. */
export { type EditorSchema, editorSchema } from '../src/config/editor-schema.ts'
export { VARIABLES, variableOf } from '../src/config/environment.ts'
export { initFile } from '../src/config/schema.ts'
export { EXIT, EXIT_CODES } from '../src/exit-codes.ts'
export { Inviter } from '../src/invitations/inviter.ts'
export { Levels, LineLogger, parseLevels } from '../src/logging.ts'
