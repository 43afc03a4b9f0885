import { PeersAdminState } from './admin-state.ts'

export class PeersUpkeep extends PeersAdminState {
  static override summary = 'deprecated: use peers admin-state'
}
