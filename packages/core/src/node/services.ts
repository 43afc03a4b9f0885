import type { AbortOptions } from '@cluster/interface'
import { AccountService } from '../accounts/index.ts'
import { Reclaimer } from '../capacity/reclaimer.ts'
import { ContentService } from '../content/index.ts'
import { uploadsFinished } from '../content/uploads.ts'
import { HistoryService } from '../history/service.ts'
import { MonitorService } from '../monitor/index.ts'
import { InvitationService, PeerService } from '../peers/index.ts'
import { skippedTasksOf } from '../peers/liveness.ts'
import { PinService } from '../pins/index.ts'
import { Placement } from '../placement/index.ts'
import { appointeeOf } from '../placement/reconciler/coordinator.ts'
import { StatusService } from '../status/index.ts'
import type { Components } from './components.ts'

/** One service per capability. Their folders import each other in this order only. */
export interface Services {
  readonly peers: PeerService
  readonly invitations: InvitationService
  readonly monitoring: MonitorService
  readonly undo: HistoryService
  readonly placement: Placement
  readonly status: StatusService
  readonly pins: PinService
  readonly content: ContentService
  readonly accounts: AccountService
  readonly reclaimer: Reclaimer
}

export function servicesOf(components: Components): Services {
  const { settings, replicas, connectivity } = components
  const peers = new PeerService(components)
  const monitoring = new MonitorService({
    ...components,
    pingIntervalMs: settings.monitorPingIntervalMs,
    leavesToOthers: () => skippedTasksOf(settings, components.policy),
    isInSync: () => replicas.reporter.isInSync,
    linksReport: () => ({ ...connectivity.report(), coordinator: appointeeOf(components) }),
  })
  const undo = new HistoryService(components)
  const placement = new Placement({ ...components, uploadsFinished: (options) => uploadsFinished(components, options) })
  const status = new StatusService({ ...components, monitoring, placement })
  const pins = new PinService({ ...components, undo, placement, status })
  const content = new ContentService({ ...components, placement, pins })
  const accounts = new AccountService({ ...components, peers, undo, placement, status, pins, content })
  const collect = (options: AbortOptions) => content.collectUnattended(options)
  return {
    reclaimer: new Reclaimer({ ...components, collect, logger: components.logger.child('diskinfo') }),
    accounts,
    peers,
    invitations: new InvitationService(components),
    monitoring,
    undo,
    placement,
    status,
    pins,
    content,
  }
}
