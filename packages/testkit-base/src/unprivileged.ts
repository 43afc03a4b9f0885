import { spawnSync } from 'node:child_process'
import { needs, type Skip } from './needs.ts'

const DROP_OVERRIDE = ['--inh-caps=-dac_override,-dac_read_search', '--bounding-set=-dac_override,-dac_read_search']
const isRoot = process.getuid?.() === 0

/**
 * A command prefix under which a program must obey the modes of files. Root gives up the capabilities to ignore them, and
 * stays root, because another user may have no access to the checkout or to the temporary directory.
 */
export const UNPRIVILEGED: readonly string[] = isRoot ? ['setpriv', ...DROP_OVERRIDE] : []

/** Skips a test on machines where `UNPRIVILEGED` does not work. */
export const needsUnprivileged = (): Skip =>
  needs('setpriv, or a user other than root', !isRoot || spawnSync('setpriv', [...DROP_OVERRIDE, 'true']).status === 0)
