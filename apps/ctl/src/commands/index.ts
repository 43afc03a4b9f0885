import { completionCommand, pluginCommands } from '@cluster/cli'
import { pluginHost } from '../plugin-host.ts'
import { Add } from './add.ts'
import { Backup } from './backup.ts'
import { BaseCommand } from './base-command.ts'
import { Commands } from './commands.ts'
import { ConfigReloadCommand } from './config/reload.ts'
import { Dashboard } from './dashboard.ts'
import { HealthAlerts } from './health/alerts.ts'
import { HealthBandwidth } from './health/bandwidth.ts'
import { HealthGraph } from './health/graph.ts'
import { HealthMetrics } from './health/metrics.ts'
import { History } from './history.ts'
import { Id } from './id.ts'
import { IpfsGc } from './ipfs/gc.ts'
import { LogLevel } from './log/level.ts'
import { PeersAdminState } from './peers/admin-state.ts'
import { PeersCheck } from './peers/check.ts'
import { PeersDrain } from './peers/drain.ts'
import { PeersLs } from './peers/ls.ts'
import { PeersMaintenance } from './peers/maintenance.ts'
import { PeersRm } from './peers/rm.ts'
import { PeersUpkeep } from './peers/upkeep.ts'
import { PinAdd } from './pin/add.ts'
import { PinExplain } from './pin/explain.ts'
import { PinImport } from './pin/import.ts'
import { PinLs } from './pin/ls.ts'
import { PinRm } from './pin/rm.ts'
import { PinUpdate } from './pin/update.ts'
import { Rebalance } from './rebalance.ts'
import { Recover } from './recover.ts'
import { Restore } from './restore.ts'
import { Status } from './status.ts'
import { Undo } from './undo.ts'
import { Verify } from './verify.ts'
import { Version } from './version.ts'

/** All commands by id. Every run loads these modules, so they import slow dependencies only in `run`. */
export const COMMANDS = {
  id: Id,
  'peers:ls': PeersLs,
  'peers:check': PeersCheck,
  'peers:rm': PeersRm,
  'peers:drain': PeersDrain,
  'peers:maintenance': PeersMaintenance,
  'peers:admin-state': PeersAdminState,
  'peers:upkeep': PeersUpkeep,
  add: Add,
  'pin:add': PinAdd,
  'pin:rm': PinRm,
  'pin:update': PinUpdate,
  'pin:ls': PinLs,
  'pin:explain': PinExplain,
  'pin:import': PinImport,
  status: Status,
  recover: Recover,
  verify: Verify,
  dashboard: Dashboard,
  rebalance: Rebalance,
  backup: Backup,
  restore: Restore,
  history: History,
  undo: Undo,
  'config:reload': ConfigReloadCommand,
  version: Version,
  'health:graph': HealthGraph,
  'health:metrics': HealthMetrics,
  'health:alerts': HealthAlerts,
  'health:bandwidth': HealthBandwidth,
  'ipfs:gc': IpfsGc,
  'log:level': LogLevel,
  ...pluginCommands(pluginHost, BaseCommand.baseFlags),
  completion: completionCommand('ipfs-cluster-ctl', pluginHost, BaseCommand.baseFlags),
  commands: Commands,
}
