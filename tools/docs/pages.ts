import { editorSchema } from '@cluster/service/harness'
import { alertRules, runbookPage } from './alerts.ts'
import { cliPage } from './cli-page.ts'
import { configPage } from './config.ts'
import { errorsPage } from './errors.ts'
import { restPage } from './rest.ts'

/** The files that `pnpm run docs` generates, relative to docs/reference. A test checks that they are up to date. */
export const PAGES: Readonly<Record<string, () => string>> = {
  '../operations/monitoring/alerts.yaml': alertRules,
  '../operations/runbook.md': runbookPage,
  'cli.md': cliPage,
  'config.md': configPage,
  'errors.md': errorsPage,
  'rest.md': restPage,
  'service.schema.json': () => `${JSON.stringify(editorSchema(), null, 2)}\n`,
}
