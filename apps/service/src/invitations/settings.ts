/** How the shared settings get from the inviting peer to the new one (docs/reference/startup.md#shared-settings). */

import { type ServiceConfig, serviceSchema } from '../config/schema.ts'
import { isReference } from '../config/secret-references.ts'
import { SHARED_SETTINGS, withHashedPasswords } from '../config/shared-settings.ts'
import { isObject, type Json, type JsonObject, leaves, setAt, valueAt } from '../config/walk.ts'
import type { ConfigWarning } from '../config/warning.ts'
import { fileOf } from '../config/write.ts'
import { requiresCredentials } from '../upgrade/accounts-marker.ts'
import type { Offer } from './messages.ts'

type OfferedSettings = Pick<Offer, 'settings' | 'hasUsers' | 'openApis'>

/** Leaves room for the rest of an offer in a reply of 60 KiB. */
const SETTINGS_BYTES_MAX = 48 << 10
const REQUIRE_CREDENTIALS = ['cluster', 'require_credentials']

const FIELDS = [...leaves(serviceSchema)]
  .map(({ path, meta }) => ({ key: path.join('.'), path, isSecret: meta.secret === true }))
  .filter(({ key }) => key in SHARED_SETTINGS)

/** What a peer with this configuration answers to a join request. */
export async function offeredSettings(
  config: ServiceConfig,
  { redeems }: { readonly redeems: boolean },
): Promise<OfferedSettings> {
  const file = fileOf(await withHashedPasswords(config))
  const settingsOf = (withSecrets: boolean) =>
    Object.fromEntries(
      FIELDS.filter(({ isSecret }) => withSecrets || !isSecret).flatMap(({ key, path }) => {
        const value = valueAt(file, path)
        return value === undefined ? [] : [[key, JSON.stringify(value)] as const]
      }),
    )
  const { restapi, pinsvcapi } = config.api
  const hasUsers = Boolean(restapi?.basic_auth_credentials)
  if (requiresCredentials(config)) setAt(file, REQUIRE_CREDENTIALS, true)
  const usersFit = Buffer.byteLength(JSON.stringify(settingsOf(true))) <= SETTINGS_BYTES_MAX
  if (usersFit) return { settings: settingsOf(redeems), hasUsers, openApis: [] }
  // A peer that does not get the users is locked instead.
  if (hasUsers || pinsvcapi?.basic_auth_credentials) setAt(file, REQUIRE_CREDENTIALS, true)
  return { settings: settingsOf(false), hasUsers }
}

/** Whether the new peer needs `require_credentials` to be as closed as the inviting one. */
export function mustRequireCredentials({ settings, hasUsers, openApis }: OfferedSettings): boolean {
  if (settings[REQUIRE_CREDENTIALS.join('.')] === 'true') return true
  // An offer has `openApis` only if it includes the users.
  const lacksUsers = openApis === undefined
  return hasUsers && lacksUsers
}

/** Whether copying a value could only take away the users, webhooks or restrictions that a configuration has. */
function onlyRemoves(key: string, value: Json): boolean {
  if (value === null) return true
  if (Array.isArray(value)) return value.length === 0 || value.includes('*')
  return key === REQUIRE_CREDENTIALS.join('.') && value === false
}

/** Whether the new peer's own value of a setting stays, although the inviting peer offers another. */
function keepsOwn(key: string, own: Json | undefined, offered: Json, invitingIpfs: Offer['ipfs']): boolean {
  // A reference names a file or a variable of one machine.
  if (isReference(own) || isReference(offered)) return true
  const isNetworkSetting = SHARED_SETTINGS[key]?.isExact === true
  if (!isNetworkSetting) return onlyRemoves(key, offered)
  // An inviting peer with Kubo has no network settings.
  if (invitingIpfs === 'kubo') return true
  // `init` writes `private` only if the operator or an earlier cluster has chosen it.
  return own === 'private'
}

/** Copies the offer into `file`, a service.json in `folder`. Returns what the operator should know about the result. */
export function copySettings(
  file: JsonObject,
  offer: OfferedSettings & Pick<Offer, 'secret' | 'ipfs'>,
): readonly ConfigWarning[] {
  for (const { key, path } of FIELDS) {
    const section = valueAt(file, path.slice(0, -1))
    if (!isObject(section)) continue
    const offered: Json = JSON.parse(offer.settings[key] ?? 'null')
    if (keepsOwn(key, valueAt(file, path), offered, offer.ipfs)) continue
    if (offered === null) delete section[path.at(-1) ?? '']
    else setAt(file, path, offered)
  }
  if (mustRequireCredentials(offer)) setAt(file, REQUIRE_CREDENTIALS, true)
  // The users only come with the secret, once the token is redeemed.
  return offer.secret !== undefined && offer.openApis === undefined ? [notCopied(offer)] : []
}

/** The warning for an offer without users and webhooks. */
const notCopied = (offer: OfferedSettings): ConfigWarning => ({
  text:
    'the inviting peer sent no users or webhooks, because it has too many' +
    (mustRequireCredentials(offer)
      ? '. This peer requires credentials, so its APIs are locked until it has users'
      : ''),
  fix: 'if that peer has basic_auth_credentials or cluster.webhooks, copy them from its service.json',
})
