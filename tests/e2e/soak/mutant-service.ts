#!/usr/bin/env -S node --conditions=@cluster/source
/** Runs `ipfs-cluster-service` from its sources, with the bug that SOAK_MUTANT names. */

import { MUTANTS, plant } from '@cluster/core/harness/mutants'
import { MONTH_MUTANTS } from '../month/mutants.ts'

plant(process.env.SOAK_MUTANT ?? '', { ...MUTANTS, ...MONTH_MUTANTS })
const { main } = await import('@cluster/service/harness/main')
process.exit(await main(process.argv.slice(2)))
