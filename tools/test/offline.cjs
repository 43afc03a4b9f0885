'use strict'
/*
 * Keeps this process, and every Node.js process that inherits its NODE_OPTIONS, from contacting other machines:
 * docs/internals/testing.md#no-outside-network. It is CommonJS, because loading TypeScript or ES modules would change
 * the start time and the memory of the programs that benchmarks measure.
 */
const dgram = require('node:dgram')
const dns = require('node:dns')
const { existsSync, readlinkSync } = require('node:fs')
const { syncBuiltinESMExports } = require('node:module')
const { isIP, Socket } = require('node:net')
const { hostname, networkInterfaces } = require('node:os')

const PRELOAD = `--require ${JSON.stringify(__filename)}`
const PACKAGE_MANAGER = /\/(np[mx](-cli)?|pnp[mx]|corepack)(\.[cm]?js)?$/
const LOOPBACK = /^((::ffff:)?127\.|(::1?|0\.0\.0\.0)$)/
const MDNS_GROUP = /^(224\.0\.0\.251|ff02::fb)(%|$)/
const NAMESPACE = existsSync('/proc/self/ns/net') ? readlinkSync('/proc/self/ns/net') : ''

const { env } = process
if (!env.NODE_OPTIONS?.includes(PRELOAD)) env.NODE_OPTIONS = `${env.NODE_OPTIONS ?? ''} ${PRELOAD}`.trim()
// The first process describes the machine. Any other namespace or proxy belongs to a test, and leads nowhere.
env.TEST_MACHINE ||= JSON.stringify({ namespace: NAMESPACE, forwardingPorts: [53, ...proxyPorts()] })
const machine = JSON.parse(env.TEST_MACHINE)

function proxyPorts() {
  return Object.entries(env)
    .filter(([name]) => /^(https?|all)_proxy$/i.test(name))
    .flatMap(([, url]) => Number(/:(\d+)\/?$/.exec(url)?.[1]) || [80, 443])
}

const isOwn = (ip) =>
  Object.values(networkInterfaces()).some((list) => list.some(({ address }) => address === ip.split('%')[0]))

const isAllowed = (ip, port) =>
  !machine.forwardingPorts.includes(Number(port)) && (LOOPBACK.test(ip) || MDNS_GROUP.test(ip) || isOwn(ip))

const failure = (syscall, code, target, details) =>
  Object.assign(new Error(`${syscall} ${code} ${target}`), { syscall, code }, details)

const unreachable = (address, port) => failure('connect', 'ENETUNREACH', `${address}:${port}`, { address, port })

const ofType = (type, args) => args.find((arg) => typeof arg === type)

const failCallback = (err, args) => process.nextTick(() => ofType('function', args)?.(err))

/** Replaces methods with `wrapper(original, args, receiver)`. A proxy keeps the properties that `promisify` reads. */
function wrap(object, names, wrapper) {
  for (const name of names)
    object[name] = new Proxy(object[name], { apply: (method, self, args) => wrapper(method.bind(self), args, self) })
}

/** Refuses in the socket's `lookup`, which sees the final addresses, and whose error closes the socket as usual. */
function connectTcp(connect, args) {
  const [first, ...rest] = args.flat()
  const options = typeof first === 'object' ? first : { port: first, host: ofType('string', rest) }
  const { path, port } = options
  const host = options.host || 'localhost'
  if (path || Number.isNaN(Number(port)) || (isIP(host) && isAllowed(host, port))) return connect(...args)
  const resolve = (!isIP(host) && options.lookup) || dns.lookup
  const lookup = (_, hints, done) =>
    resolve(host, hints, (err, found, family) => {
      if (err) return done(err)
      if (!Array.isArray(found)) return done(isAllowed(found, port) ? null : unreachable(found, port), found, family)
      const allowed = found.filter(({ address }) => isAllowed(address, port))
      done(allowed.length > 0 ? null : unreachable(found[0]?.address, port), allowed)
    })
  // Node.js looks up only names.
  return connect({ ...options, host: isIP(host) ? 'outside.invalid' : host, lookup }, ofType('function', rest))
}

/** In every signature of `send` and `connect`, the address follows the port. A name is left to `dns.lookup`. */
function callUdp(call, args) {
  const at = args.findLastIndex((arg) => typeof arg === 'string' && isIP(arg))
  if (at < 1 || isAllowed(args[at], args[at - 1])) return call(...args)
  failCallback(unreachable(args[at], args[at - 1]), args)
}

function guardDns(api, fail) {
  wrap(api, ['lookup'], (lookup, [name, ...rest]) => {
    if (!name || isIP(name)) return lookup(name, ...rest)
    if (/(^|\.)localhost\.?$/i.test(name) || name === hostname()) return lookup('localhost', ...rest)
    return fail(failure('getaddrinfo', 'ENOTFOUND', name, { hostname: name }), rest)
  })
  // `getServers` omits port 53.
  const isTestServer = (server) => /^(127\.[\d.]+|\[::1\]):\d+$/.test(server)
  const queries = Object.keys(api).filter((name) => /^(resolve|reverse)/.test(name))
  for (const object of [api, api.Resolver.prototype])
    wrap(object, queries, (query, args, resolver) =>
      (object === api ? api : resolver).getServers().every(isTestServer)
        ? query(...args)
        : fail(failure('query', 'ECONNREFUSED', args[0], { hostname: args[0] }), args),
    )
}

if (machine.namespace === NAMESPACE && !PACKAGE_MANAGER.test(process.argv[1] ?? '')) {
  wrap(Socket.prototype, ['connect'], connectTcp)
  wrap(dgram.Socket.prototype, ['connect', 'send'], callUdp)
  guardDns(dns, failCallback)
  guardDns(dns.promises, (err) => Promise.reject(err))
  syncBuiltinESMExports()
}
