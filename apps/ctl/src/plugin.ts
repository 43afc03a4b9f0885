/** The `@cluster/ctl/plugin` module: the API that the program shares with its plugins. */
import type { WithOptional } from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import type { Session as FullSession } from './commands/base-command.ts'

export { Args, Flags } from '@cluster/cli'
export { defaultPinOptions, PinType, parseGoDuration, TrackerStatus } from '@cluster/interface'
export { createClient, RestError } from '@cluster/rest-api/client'
export { ROUTES } from '@cluster/rest-api/contract'
export { ClientError } from './client-error.ts'
export { BaseCommand, type GlobalFlags } from './commands/base-command.ts'
export type { Output } from './output.ts'

/** What `session()` returns, or a mock of it. */
export type Session = Omit<WithOptional<FullSession, 'caller'>, 'client'> & { client: RestClient }
