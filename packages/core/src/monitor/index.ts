/** The measurement and exchange of metrics. */

export { ABSENT_FOR_MS } from './monitor.ts'
export { MonitorService } from './service.ts'
