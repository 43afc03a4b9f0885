import type { ServiceConfig } from '../config/schema.ts'
import { requiresCredentials } from '../upgrade/accounts-marker.ts'
import { type Finding, warn } from './finding.ts'

export function checkApiAccess(config: ServiceConfig): readonly Finding[] {
  if (!requiresCredentials(config) || config.api.restapi?.basic_auth_credentials !== null) return []
  const text = 'this peer requires credentials, but has no users: only tokens work, and only while there is a leader'
  return [warn('API', text, 'set api.restapi.basic_auth_credentials')]
}
