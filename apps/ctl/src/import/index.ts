/** The entry point of `pin import`, loaded lazily so that other commands do not load its dependencies. */

export { Progress } from '@cluster/pinset/import-plan'
export { hidingFailed, withoutAllocations } from './for-account.ts'
export { Importer } from './import-pins.ts'
export { Mirror } from './mirror.ts'
export { Report } from './report.ts'
export { openSource, withLocalAllocations } from './source.ts'
