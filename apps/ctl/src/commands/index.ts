import { completionCommand, type Program, pluginCommands } from '@cluster/cli'
import { pluginHost } from '../plugin-host.ts'
import { BaseCommand, encodingOf } from './base-command.ts'

const PLUGIN_COMMANDS = Object.entries(
  pluginCommands(
    pluginHost,
    BaseCommand.baseFlags,
    (flags, isGiven) => encodingOf(flags, isGiven('encoding')) === 'json',
  ),
)

/** A loader for each command, by id. The help runs them all, so a command imports slow dependencies only in `run`. */
export const COMMANDS: Readonly<Record<string, () => Promise<Program['commands'][string]>>> = {
  id: async () => (await import('./id.ts')).Id,
  'peers:ls': async () => (await import('./peers/ls.ts')).PeersLs,
  'peers:check': async () => (await import('./peers/check.ts')).PeersCheck,
  'peers:invite': async () => (await import('./peers/invite.ts')).PeersInvite,
  'peers:rm': async () => (await import('./peers/rm.ts')).PeersRm,
  'peers:drain': async () => (await import('./peers/drain.ts')).PeersDrain,
  'peers:maintenance': async () => (await import('./peers/maintenance.ts')).PeersMaintenance,
  'peers:admin-state': async () => (await import('./peers/admin-state.ts')).PeersAdminState,
  add: async () => (await import('./add.ts')).Add,
  ls: async () => (await import('./ls.ts')).Ls,
  diff: async () => (await import('./diff.ts')).Diff,
  find: async () => (await import('./find.ts')).Find,
  cat: async () => (await import('./cat.ts')).Cat,
  get: async () => (await import('./get.ts')).Get,
  'buckets:ls': async () => (await import('./buckets.ts')).BucketsLs,
  publish: async () => (await import('./publish.ts')).Publish,
  'sites:ls': async () => (await import('./sites.ts')).SitesLs,
  'sites:add': async () => (await import('./sites.ts')).SitesAdd,
  'sites:rollback': async () => (await import('./sites.ts')).SitesRollback,
  'sites:rm': async () => (await import('./sites.ts')).SitesRm,
  'sites:grant': async () => (await import('./sites.ts')).SitesGrant,
  'denylist:ls': async () => (await import('./denylist.ts')).DenylistLs,
  'denylist:add': async () => (await import('./denylist.ts')).DenylistAdd,
  'denylist:import': async () => (await import('./denylist.ts')).DenylistImport,
  'denylist:rm': async () => (await import('./denylist.ts')).DenylistRm,
  'pin:add': async () => (await import('./pin/add.ts')).PinAdd,
  'pin:rm': async () => (await import('./pin/rm.ts')).PinRm,
  'pin:update': async () => (await import('./pin/update.ts')).PinUpdate,
  'pin:ls': async () => (await import('./pin/ls.ts')).PinLs,
  'pin:edit': async () => (await import('./pin/edit.ts')).PinEditCommand,
  'pin:set': async () => (await import('./pin/named.ts')).PinSet,
  'pin:get': async () => (await import('./pin/named.ts')).PinGet,
  'pin:versions': async () => (await import('./pin/named.ts')).PinVersions,
  'pin:explain': async () => (await import('./pin/explain.ts')).PinExplain,
  'pin:import': async () => (await import('./pin/import.ts')).PinImport,
  status: async () => (await import('./status.ts')).Status,
  recover: async () => (await import('./recover.ts')).Recover,
  verify: async () => (await import('./verify.ts')).Verify,
  dashboard: async () => (await import('./dashboard.ts')).Dashboard,
  rebalance: async () => (await import('./rebalance.ts')).Rebalance,
  moves: async () => (await import('./moves.ts')).Moves,
  'moves:pause': async () => (await import('./moves.ts')).MovesPause,
  'moves:resume': async () => (await import('./moves.ts')).MovesResume,
  'moves:limit': async () => (await import('./moves.ts')).MovesLimit,
  save: async () => (await import('./save.ts')).Save,
  'files:add': async () => (await import('./files.ts')).FilesAdd,
  'files:rm': async () => (await import('./files.ts')).FilesRm,
  backup: async () => (await import('./backup.ts')).Backup,
  restore: async () => (await import('./restore.ts')).Restore,
  history: async () => (await import('./history.ts')).History,
  undo: async () => (await import('./undo.ts')).Undo,
  'public-backups:allow': async () => (await import('./public-backups.ts')).PublicBackupsAllow,
  'public-backups:refuse': async () => (await import('./public-backups.ts')).PublicBackupsRefuse,
  'finalize-upgrade': async () => (await import('./finalize-upgrade.ts')).FinalizeUpgrade,
  'accounts:create': async () => (await import('./accounts.ts')).AccountsCreate,
  'accounts:ls': async () => (await import('./accounts.ts')).AccountsLs,
  'accounts:show': async () => (await import('./accounts.ts')).AccountsShow,
  'accounts:update': async () => (await import('./accounts.ts')).AccountsUpdate,
  'accounts:suspend': async () => (await import('./accounts.ts')).AccountsSuspend,
  'accounts:resume': async () => (await import('./accounts.ts')).AccountsResume,
  'accounts:rm': async () => (await import('./accounts.ts')).AccountsRm,
  'tokens:create': async () => (await import('./tokens.ts')).TokensCreate,
  'tokens:ls': async () => (await import('./tokens.ts')).TokensLs,
  'tokens:revoke': async () => (await import('./tokens.ts')).TokensRevoke,
  'requests:ls': async () => (await import('./requests.ts')).RequestsLs,
  'requests:rm': async () => (await import('./requests.ts')).RequestsRm,
  'config:reload': async () => (await import('./config/reload.ts')).ConfigReloadCommand,
  'context:ls': async () => (await import('./context.ts')).ContextLs,
  'context:set': async () => (await import('./context.ts')).ContextSet,
  'context:use': async () => (await import('./context.ts')).ContextUse,
  'context:rm': async () => (await import('./context.ts')).ContextRm,
  version: async () => (await import('./version.ts')).Version,
  health: async () => (await import('./health/verdict.ts')).Health,
  'health:graph': async () => (await import('./health/graph.ts')).HealthGraph,
  'health:metrics': async () => (await import('./health/metrics.ts')).HealthMetrics,
  'health:alerts': async () => (await import('./health/alerts.ts')).HealthAlerts,
  'health:bandwidth': async () => (await import('./health/bandwidth.ts')).HealthBandwidth,
  'ipfs:gc': async () => (await import('./ipfs/gc.ts')).IpfsGc,
  'log:level': async () => (await import('./log/level.ts')).LogLevel,
  ...Object.fromEntries(PLUGIN_COMMANDS.map(([id, command]) => [id, async () => command])),
  completion: async () => completionCommand('ipfs-cluster-ctl', pluginHost, BaseCommand.baseFlags),
  commands: async () => (await import('./commands.ts')).Commands,
}

/** The commands that list all others. */
const LISTING = ['completion', 'commands']

/** Loads what is needed to run the command `only`, and to list its subcommands. By default, loads all commands. */
export async function loadCommands(only?: string): Promise<Program['commands']> {
  const needsAll = only === undefined || LISTING.includes(only)
  const needed = Object.entries(COMMANDS).filter(([id]) => needsAll || `${id}:`.startsWith(`${only}:`))
  return Object.fromEntries(await Promise.all(needed.map(async ([id, load]) => [id, await load()])))
}
