import { type Account, QUOTA_NAMES, REQUEST_STATUSES } from '@cluster/interface'
import { type Cell, csvLine } from './csv.ts'

const USAGE = ['pins', 'bytes', ...REQUEST_STATUSES] as const
const HEADER = ['account', 'created', 'suspended', ...USAGE, ...QUOTA_NAMES.map((name) => `max_${name}`)]

const timeOf = (ms: number | undefined): Cell => (ms === undefined ? undefined : new Date(ms).toISOString())

const lineOf = ({ name, createdAt, suspendedAt, usage, quota }: Account): string =>
  csvLine([
    name,
    timeOf(createdAt),
    timeOf(suspendedAt),
    ...USAGE.map((each) => usage[each]),
    ...QUOTA_NAMES.map((each) => quota[each]),
  ])

/** The usage and quota of each account as CSV, with a header. The cell of a limit that is not set is empty. */
export const usageCsv = (accounts: readonly Account[]): string => `${HEADER.join()}\r\n${accounts.map(lineOf).join('')}`
