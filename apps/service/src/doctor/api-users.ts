import { apisWithoutUsers, hasUsers } from '../config/own-user.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { requiresCredentials } from '../upgrade/accounts-marker.ts'
import { type Finding, warn } from './finding.ts'

const SET_USERS = 'set api.restapi.basic_auth_credentials'

export function checkApiAccess(config: ServiceConfig): readonly Finding[] {
  const others = apisWithoutUsers(config)
  const lacksRestUsers = others.includes('api.restapi')
  if (requiresCredentials(config)) {
    const text = 'this peer requires credentials, but has no users: only tokens work, and only while there is a leader'
    return lacksRestUsers ? [warn('API', text, SET_USERS)] : []
  }
  if (!hasUsers(config) || others.length === 0) return []
  if (config.cluster.allow_anonymous) {
    const text = `this peer has users, but serves everyone without credentials on ${others.join(', ')}`
    return [warn('API', text, 'unset cluster.allow_anonymous')]
  }
  const text = 'the users of the pinning service close all APIs, but the REST API has none for ipfs-cluster-ctl'
  return lacksRestUsers ? [warn('API', text, SET_USERS)] : []
}
