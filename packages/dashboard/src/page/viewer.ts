import type { Scope } from '@cluster/interface'
import type { WhoAmI } from '@cluster/rest-api/client'
import { signal } from '@preact/signals'

/** Who is using the dashboard. Until that is known, the page makes no other request, since it might be forbidden. */
export const viewer = signal<WhoAmI | undefined>(undefined)

export const may = (scope: Scope): boolean =>
  viewer.value !== undefined && (viewer.value.isAdministrator || viewer.value.scopes.includes(scope))

const identityOf = ({ account, isAdministrator, scopes }: WhoAmI): string =>
  JSON.stringify(isAdministrator || [account?.name, scopes])

/**
 * Records who the API takes the browser for, and returns true. If that is someone else than before, after a login here or in
 * another tab, it reloads the page instead, which clears the previous user's data.
 */
export function setViewer(who: WhoAmI): boolean {
  const isSame = viewer.value === undefined || identityOf(viewer.value) === identityOf(who)
  if (isSame) viewer.value = who
  else location.reload()
  return isSame
}
