/** The `@cluster/ctl/plugin` module: the API that the program shares with its plugins. */

export { Args, Flags } from '@cluster/cli'
export { defaultPinOptions, PinType, parseGoDuration, TrackerStatus } from '@cluster/interface'
export { ROUTES } from '@cluster/interface/api'
export { createClient, RestError } from '@cluster/rest-api/client'
export { ClientError } from './client-error.ts'
export { BaseCommand, type GlobalFlags, type Session } from './commands/base-command.ts'
export type { Output } from './output.ts'
