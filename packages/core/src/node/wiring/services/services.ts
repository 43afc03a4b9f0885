import type { AccountService } from '../../../accounts/index.ts'
import type { Placement } from '../../../placement/index.ts'
import type { StatusService } from '../../../status/index.ts'
import { wireAccounts } from './accounts.ts'
import { type CollectionParts, type ContentParts, wireCollection, wireContent } from './content.ts'
import { type GatewayParts, wireGateway } from './gateway.ts'
import { type HistoryParts, wireHistory } from './history.ts'
import type { ServiceInputs } from './inputs.ts'
import { type PeerParts, wirePeers } from './peers.ts'
import { type PinParts, wirePins } from './pins.ts'
import { wirePlacement } from './placement.ts'
import { wireStatus } from './status.ts'

/** A part that is named `…Deps` holds the dependencies of use cases that are functions. */
export interface ServiceParts extends PeerParts, HistoryParts, PinParts, GatewayParts, ContentParts, CollectionParts {
  readonly placement: Placement
  readonly status: StatusService
  readonly accounts: AccountService
}

/** What users and other peers call. The earlier groups must have loaded their stored state. */
export function wireServices(inputs: ServiceInputs): ServiceParts {
  const members = wirePeers(inputs)
  const history = wireHistory(inputs)
  const placement = wirePlacement(inputs, members.peers)
  const following = { isInUse: false, failures: [] }
  const status = wireStatus(inputs, { monitoring: members.monitoring, placement, following })
  const { pins, bulkDeps } = wirePins(inputs, { placement, status })
  const gateway = wireGateway(inputs, { pins, placement })
  const accounts = wireAccounts(inputs, { placement, status, pins, sites: gateway.sites, following })
  const content = wireContent(inputs, { pins, placement })
  const collection = wireCollection(inputs, pins)
  return { ...members, ...history, placement, status, pins, bulkDeps, ...gateway, accounts, ...content, ...collection }
}
