import { isClusterError } from '@cluster/interface'
import { holderOfFolder } from '@cluster/runtime/lock'
import type { Session } from '../commands/base-command.ts'
import { machineProblems, needsPrivilege } from '../config/machine.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { findIdentity } from '../identity.ts'
import { assertOwnRepository } from '../peer/ipfs.ts'
import { checkConfig, checkFolder, checkLock } from './files.ts'
import { type Finding, failed, warn } from './finding.ts'
import { checkClash } from './network.ts'

/** The checks of `config check`: those that need neither other peers nor a stopped daemon. */
export async function configFindings(session: Session): Promise<readonly Finding[]> {
  const { value, findings } = await checkConfig(session)
  if (value === undefined) return findings
  const all = [...findings, ...checkClash(value.config)]
  const machine = await machineFindings(value.config, session)
  try {
    await findIdentity({ ...session, legacy: value.legacyIdentity })
  } catch (err) {
    // Without an identity, this may be a service.json that is checked before it is deployed to another machine.
    if (isClusterError(err, 'CONFIG_MISSING'))
      return [...all, ...machine.map(asWarning), warn('identity', err.message, err.fix)]
    all.push(failed('identity', err))
  }
  return [...all, ...machine]
}

const asWarning = (finding: Finding): Finding => ({ ...finding, level: 'WARN' })

async function machineFindings(config: ServiceConfig, session: Session): Promise<readonly Finding[]> {
  const { folder } = session
  const problems: unknown[] = [...(await machineProblems(config, folder))]
  if (problems.every(needsPrivilege) && config.ipfs_connector.embedded !== undefined)
    await assertOwnRepository(config, folder).catch((err: unknown) => problems.push(err))
  return [
    ...[...(await checkFolder(session)), checkLock(folder, holderOfFolder(folder))].filter(
      ({ level }) => level === 'FAIL',
    ),
    ...problems.map((err) => (needsPrivilege(err) ? asWarning(failed('machine', err)) : failed('machine', err))),
  ]
}
