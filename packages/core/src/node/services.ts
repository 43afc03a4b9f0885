import type { AccountService } from '../accounts/index.ts'
import type { ContentService } from '../content/index.ts'
import type { SiteService } from '../gateway/sites/service.ts'
import type { BlockSource } from '../gateway/source.ts'
import type { TakedownService } from '../gateway/takedowns/service.ts'
import type { HistoryService } from '../history/service.ts'
import type { MonitorService } from '../monitor/index.ts'
import type { InvitationService, PeerService } from '../peers/index.ts'
import type { PinService } from '../pins/index.ts'
import type { Placement } from '../placement/index.ts'
import type { StatusService } from '../status/index.ts'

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
  readonly blocks: BlockSource
  readonly sites: SiteService
  readonly takedowns: TakedownService
}
