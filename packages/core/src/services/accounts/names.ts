import { queryRequests } from '@cluster/accounts'
import {
  type AbortOptions,
  ADMIN_ACCOUNT,
  currentPins,
  type NameHolder,
  nameHolderOf,
  PinType,
} from '@cluster/interface'
import { ownPins } from '../../common/own-pins.ts'
import type { AccountDeps } from './deps.ts'
import { publicRequest } from './shapes.ts'

/** More than a name can have versions, so failed ones cannot hide the current pin. */
const REQUESTS_MAX = 250
const TIED_MAX = 10

/** The pins among which `currentPins` chooses for a name of an account. Reads only this peer's state. */
export async function holdersOf(
  { store, state }: AccountDeps,
  account: string,
  name: string,
  { signal }: AbortOptions,
): Promise<readonly NameHolder[]> {
  const options = signal ? { signal } : {}
  const { requests } = await queryRequests(store.rows, [account], { name, limit: REQUESTS_MAX }, options)
  let plain: readonly NameHolder[] = []
  if (account === ADMIN_ACCOUNT)
    for await (const chunk of state.list({ criteria: { name }, ...options })) {
      const pins = ownPins(chunk).filter((pin) => pin.name === name && pin.type & (PinType.data | PinType.meta))
      plain = currentPins([...plain, ...pins.map(nameHolderOf)]).slice(0, TIED_MAX)
    }
  return [...requests.map(publicRequest).map(nameHolderOf), ...plain]
}
