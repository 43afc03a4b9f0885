import type { AccountService } from '@cluster/account-service'
import type { Publishing } from '@cluster/publishing'
import type { Undo } from '@cluster/replica'
import type { ReplicationDefaults } from '../../../claims/index.ts'
import type { Placement } from '../../../placement/index.ts'
import type { StatusService } from '../../../status/index.ts'
import { wireAccounts } from './accounts.ts'
import { type CollectionParts, type ContentParts, wireCollection, wireContent } from './content.ts'
import { wireUndo } from './history.ts'
import type { ServiceInputs } from './inputs.ts'
import { type PeerParts, wirePeers } from './peers.ts'
import { type PinParts, wireDefaults, wirePins } from './pins.ts'
import { wirePlacement } from './placement.ts'
import { wirePublishing } from './publishing.ts'
import { wireStatus } from './status.ts'

/** A part that is named `…Deps` holds the dependencies of use cases that are functions. */
export interface ServiceParts extends PeerParts, PinParts, ContentParts, CollectionParts {
  readonly undo: Undo
  readonly placement: Placement
  readonly status: StatusService
  readonly publishing: Publishing
  readonly accounts: AccountService
  readonly defaults: ReplicationDefaults
}

/** What users and other peers call. The earlier groups must have loaded their stored state. */
export function wireServices(inputs: ServiceInputs): ServiceParts {
  const members = wirePeers(inputs)
  const undo = wireUndo(inputs)
  const placement = wirePlacement(inputs, members.peers)
  const following = { isInUse: false, failures: [] }
  const status = wireStatus(inputs, { monitoring: members.monitoring, placement, following })
  const { pins, pinsDeps } = wirePins(inputs, { placement, status, undo })
  const content = wireContent(inputs, { pins, placement })
  const publishing = wirePublishing(inputs, content.addDeps)
  const sites = { of: publishing.sitesOf }
  const accounts = wireAccounts(inputs, { placement, status, pins, pinsDeps, sites, following, ...content })
  const collection = wireCollection(inputs, pins)
  const defaults = wireDefaults(inputs, { bulk: pinsDeps, administrator: accounts.administrator, status, placement })
  return {
    ...members,
    undo,
    placement,
    status,
    pins,
    pinsDeps,
    publishing,
    accounts,
    defaults,
    ...content,
    ...collection,
  }
}
