/** The measurement and exchange of metrics. */

export { MonitorService } from './service.ts'
