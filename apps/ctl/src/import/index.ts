export { hidingFailed, withoutAllocations } from './for-account.ts'
/** The entry point of `pin import`, loaded lazily so that other commands do not load its dependencies. */
export { Importer } from './import-pins.ts'
export { Mirror } from './mirror.ts'
export { Progress } from './progress.ts'
export { Report } from './report.ts'
export { openSource, withLocalAllocations } from './source.ts'
