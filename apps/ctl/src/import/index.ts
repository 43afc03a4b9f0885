/** The entry point of `pin import`. Other commands do without the libraries of these modules. */
export { Importer } from './import-pins.ts'
export { Mirror } from './mirror.ts'
export { Progress } from './progress.ts'
export { Report } from './report.ts'
export { openSource, placedPins } from './source.ts'
