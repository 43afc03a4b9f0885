#!/usr/bin/env -S node --conditions=@cluster/source
/** Runs `ipfs-cluster-ctl` from its sources, with the bug that SOAK_MUTANT names. */

import { plant } from '@cluster/core/harness/mutants'
import { MONTH_MUTANTS } from './mutants.ts'

plant(process.env.SOAK_MUTANT ?? '', MONTH_MUTANTS)
const { main } = await import('@cluster/ctl/harness/main')
process.exitCode = await main(process.argv.slice(2))
