import { expectTypeOf } from 'vitest'
import type { BaseCommand, Session } from '../../apps/ctl/src/plugin.ts'
import type * as browser from '../../packages/rest-api/src/client/browser.ts'
import type { createClient, FullRestClient, RestClient } from '../../packages/rest-api/src/client/index.ts'

/** Fails to compile if an exported type is weaker than what the library returns, which breaks its callers. */

expectTypeOf<RestClient>().toEqualTypeOf<ReturnType<typeof createClient>>()
expectTypeOf<browser.RestClient>().toEqualTypeOf<ReturnType<typeof browser.createClient>>()
expectTypeOf<FullRestClient>().toEqualTypeOf<RestClient>()
expectTypeOf<Session>().toEqualTypeOf<Awaited<ReturnType<BaseCommand['session']>>>()
