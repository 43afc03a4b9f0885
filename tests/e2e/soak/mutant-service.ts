#!/usr/bin/env -S node --conditions=@cluster/source
/** Runs `ipfs-cluster-service` from its sources, with the bug that SOAK_MUTANT names. */

import { plant } from '../../../packages/core/test/sim/mutants.ts'
import { LEAKS, plantLeaks } from '../month/mutants.ts'

const name = process.env.SOAK_MUTANT ?? ''
if (name === LEAKS) plantLeaks()
else plant(name)
const { main } = await import('../../../apps/service/src/main.ts')
process.exit(await main(process.argv.slice(2)))
