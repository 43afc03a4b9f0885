import { Flags } from '@cluster/cli'
import { parseDuration } from '@cluster/interface'

const duration = Flags.custom<number>({
  parse: async (text) => {
    const ms = parseDuration(text)
    if (ms === undefined || ms < 0) throw new Error('parse error')
    return ms
  },
})

/** A flag that filters a list. It must not be empty, or an unset shell variable would select everything. */
export const filterFlag = Flags.custom<string>({
  parse: async (text) => {
    if (text === '') throw new Error('it is empty: give it a value, or omit the flag')
    return text
  },
})

/** A `--wait-timeout` that implies `--wait`. It has no default, so that 0 can ask for a wait without a limit. */
export const impliedWaitFlag = duration({
  aliases: ['wt'],
  description: 'like --wait, but give up after this time, such as 10s or 5m',
})

export const waitTimeoutFlag = (what: string) =>
  duration({ aliases: ['wt'], default: 0, description: `${what}, such as 10s or 5m. Default: forever` })

const waitTimeout = waitTimeoutFlag('How long to --wait')

/** The `--consistent` flag, shared by the commands that read the pinset. */
export const consistentFlag = {
  consistent: Flags.boolean({
    description: 'Wait until the contacted peer has applied every acknowledged write (raft only)',
  }),
}

/** The descriptions of `--after` and `--before`. */
export const TIME_HELP = {
  after: 'TIME is 2026-12-01 or "2026-12-01 15:04" in local time, or RFC 3339',
  before: 'A date means the start of that day, so the day is left out',
}

export const tableFlag = {
  table: Flags.boolean({
    allowNo: true,
    description:
      'Print a table, whose columns may change between releases. Default: on a terminal. --no-table prints all details',
  }),
}

/** Flags that filter a pin listing. */
export const selectionFlags = {
  name: filterFlag({
    char: 'n',
    default: '',
    description: 'Only pins with exactly this name, from --name or "pin set"',
  }),
  search: filterFlag({
    helpValue: 'TEXT',
    description: 'Only pins with this text in a name or the metadata, or whose CID begins with it, in any case',
  }),
  metadata: Flags.string({
    multiple: true,
    default: [],
    description: 'Only pins with this key=value. Can be repeated',
  }),
  after: filterFlag({
    default: '',
    helpValue: 'TIME',
    description: `Only pins created at this time or later. ${TIME_HELP.after}`,
  }),
  before: filterFlag({
    default: '',
    helpValue: 'TIME',
    description: `Only pins created up to this time. ${TIME_HELP.before}`,
  }),
  limit: Flags.integer({ default: 0, description: 'Maximum number of pins to show. Default: all' }),
  cursor: Flags.string({ default: '', description: 'Start after this CID (the last one of the previous page)' }),
}

/** Flags of commands that finish by printing a status. */
export const statusFlags = {
  'no-status': Flags.boolean({
    aliases: ['ns'],
    description: 'Prevents fetching pin status afterwards (faster, quieter)',
  }),
  wait: Flags.boolean({
    char: 'w',
    description: 'Wait for the pin to reach the minimum replication factor before returning',
  }),
  'wait-limit': Flags.integer({
    aliases: ['wl'],
    default: 0,
    description: 'How many peers should reach the desired status to finish waiting',
  }),
  'wait-timeout': waitTimeout,
}

/**
 * The flags that make `add` wait until the content is pinned. There is no `--wait-limit`, because `add` always waits
 * for as many peers as the pin needs. `--wait` has no short name here, because `-w` means `--wrap-with-directory`.
 */
export const addWaitFlags = {
  wait: Flags.boolean({ description: statusFlags.wait.description ?? '' }),
  'wait-timeout': waitTimeout,
}

/** Flags of commands that create pins. */
export const pinOptionFlags = {
  'replication-min': Flags.integer({
    aliases: ['rmin'],
    default: 0,
    description: 'Sets the minimum replication factor for this pin',
  }),
  'replication-max': Flags.integer({
    aliases: ['rmax'],
    default: 0,
    description: 'Sets the maximum replication factor for this pin',
  }),
  allocations: Flags.string({
    aliases: ['allocs'],
    default: '',
    description: 'Optional comma-separated list of peers: names, IDs or ID prefixes',
  }),
  name: Flags.string({ char: 'n', default: '', description: 'Sets a name for this pin' }),
  'expire-in': Flags.string({
    default: '',
    description: 'Duration after which pin should be unpinned automatically',
  }),
  metadata: Flags.string({
    multiple: true,
    default: [],
    description: 'Pin metadata: key=value. Can be added multiple times',
  }),
}

/** Further flags of commands that pin a CID or a path. */
export const pinByCidFlags = {
  replication: Flags.integer({
    char: 'r',
    default: 0,
    description: 'Sets a custom replication factor (overrides -rmax and -rmin)',
  }),
  origins: Flags.string({
    default: '',
    description: 'Comma-separated multiaddresses, with /p2p/<id>, of IPFS peers that have the content',
  }),
  mode: Flags.string({
    default: 'recursive',
    helpValue: ['recursive', 'direct'],
    description: 'Select a way to pin: recursive or direct',
  }),
}
