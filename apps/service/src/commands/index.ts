import { completionCommand, pluginCommands } from '@cluster/cli'
import { pluginHost } from '../plugin-host.ts'
import { BaseCommand } from './base-command.ts'
import { ConfigCheck } from './config/check.ts'
import { ConfigShow } from './config/show.ts'
import { Daemon } from './daemon.ts'
import { Doctor } from './doctor.ts'
import { Init } from './init.ts'
import { Reset } from './reset.ts'
import { StateCleanup } from './state/cleanup.ts'
import { StateCrdtDot, StateCrdtInfo, StateCrdtMarkClean, StateCrdtMarkDirty } from './state/crdt.ts'
import { StateExport } from './state/export.ts'
import { StateImport } from './state/import.ts'
import { StateRecover } from './state/recover.ts'
import { StateRestore } from './state/restore.ts'
import { StateVerify } from './state/verify.ts'
import { Status } from './status.ts'
import { UpgradeCheck } from './upgrade-check.ts'
import { Version } from './version.ts'

/** All commands by id. Every run loads these modules, so they import their implementation only in `run`. */
export const COMMANDS = {
  init: Init,
  daemon: Daemon,
  status: Status,
  doctor: Doctor,
  'upgrade-check': UpgradeCheck,
  'config:check': ConfigCheck,
  'config:show': ConfigShow,
  'state:export': StateExport,
  'state:import': StateImport,
  'state:restore': StateRestore,
  'state:verify': StateVerify,
  'state:cleanup': StateCleanup,
  'state:recover': StateRecover,
  'state:crdt:info': StateCrdtInfo,
  'state:crdt:dot': StateCrdtDot,
  'state:crdt:mark-dirty': StateCrdtMarkDirty,
  'state:crdt:mark-clean': StateCrdtMarkClean,
  reset: Reset,
  ...pluginCommands(pluginHost, BaseCommand.baseFlags),
  completion: completionCommand('ipfs-cluster-service', pluginHost, BaseCommand.baseFlags),
  version: Version,
}
