import { editorSchema } from '../../apps/service/src/config/editor-schema.ts'
import { cliPage } from './cli.ts'
import { configPage } from './config.ts'
import { errorsPage } from './errors.ts'
import { restPage } from './rest.ts'

/** The pages in docs/reference that `pnpm run docs` generates. A test checks that they are up to date. */
export const PAGES: Readonly<Record<string, () => string>> = {
  'cli.md': cliPage,
  'config.md': configPage,
  'errors.md': errorsPage,
  'rest.md': restPage,
  'service.schema.json': () => `${JSON.stringify(editorSchema(), null, 2)}\n`,
}
