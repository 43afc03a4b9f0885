import childProcess from 'node:child_process'
import dgram from 'node:dgram'
import { syncBuiltinESMExports } from 'node:module'
import net from 'node:net'
import { afterAll, afterEach, vi } from 'vitest'
import { forget, refuse, rethrow } from './refusals.ts'

/*
 * The setup of the `unit` project. Sockets and processes make tests slow and dependent on the machine's load. Its files
 * share their modules, so a module mock would leak into the next file.
 */

refuse(net.Server.prototype, ['listen'], 'open a socket', 'integration')
refuse(net.Socket.prototype, ['connect'], 'open a socket', 'integration')
refuse(dgram.Socket.prototype, ['bind'], 'open a socket', 'integration')
refuse(
  childProcess,
  ['exec', 'execFile', 'execFileSync', 'execSync', 'fork', 'spawn', 'spawnSync'],
  'start a process',
  'integration',
)
refuse(vi, ['mock', 'doMock', 'resetModules'], 'mock or reload modules', 'slow')
syncBuiltinESMExports()

// If a refusal kept the previous file from loading, none of its hooks has run.
forget()
afterEach(rethrow)
afterAll(rethrow)
