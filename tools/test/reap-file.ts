import { afterAll } from 'vitest'
import { killStrays, OWNER } from './strays.ts'

/*
 * Kills what a test file has left running, before it slows down the next files. A test that times out never reaches the
 * end of its `await using` scope. This is only for isolated files: the others share processes, such as esbuild's.
 */

const owner = `${process.env[OWNER]}${process.pid}/`
process.env[OWNER] = owner
afterAll(() => killStrays(owner))
