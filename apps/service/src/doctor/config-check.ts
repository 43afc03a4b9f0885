import { isClusterError } from '@cluster/interface'
import type { Session } from '../commands/base-command.ts'
import { findIdentity } from '../identity.ts'
import { checkConfig } from './files.ts'
import { type Finding, failed, warn } from './finding.ts'
import { checkClash } from './network.ts'

/** The checks of `config check`: those that need neither the network nor the peer's data. */
export async function configFindings(session: Session): Promise<readonly Finding[]> {
  const { value, findings } = await checkConfig(session)
  if (value === undefined) return findings
  const all = [...findings, ...checkClash(value.config)]
  try {
    await findIdentity({ ...session, legacy: value.legacyIdentity })
  } catch (err) {
    // A missing identity is only a warning, so that a service.json can be checked before it is deployed.
    all.push(isClusterError(err, 'CONFIG_MISSING') ? warn('identity', err.message, err.fix) : failed('identity', err))
  }
  return all
}
