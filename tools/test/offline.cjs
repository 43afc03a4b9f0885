'use strict'
/*
 * Keeps this process, and every Node.js process below it, from contacting other machines:
 * docs/internals/testing.md#no-outside-network. It is CommonJS, because loading TypeScript or ES modules would change
 * the start time and the memory of the programs that benchmarks measure.
 */
const { ChildProcess } = require('node:child_process')
const dns = require('node:dns')
const { syncBuiltinESMExports } = require('node:module')
const { isIP } = require('node:net')
const { constants, hostname, networkInterfaces } = require('node:os')

const PRELOAD = `--require ${JSON.stringify(__filename)}`
const PACKAGE_MANAGER = /\/(np[mx](-cli)?|pnp[mx]|corepack)(\.[cm]?js)?$/
const ENTERS_NAMESPACE = /^(unshare|nsenter)( -\S+| \d+)* --net\b/
const LOOPBACK = /^((::ffff:)?127\.|(::1?|0\.0\.0\.0)$)/
const MDNS_GROUP = /^(224\.0\.0\.251|ff02::fb)(%|$)/

/** Local ports that lead outside: a DNS forwarder, and the proxies that were set when the first process started. */
const { TEST_FORWARDING_PORTS = ['53', ...proxyPorts()].join() } = process.env

function proxyPorts() {
  return Object.entries(process.env)
    .filter(([name]) => /^(https?|all)_proxy$/i.test(name))
    .map(([, url]) => /:(\d+)\/?$/.exec(url)?.[1] ?? '80,443')
}

const isOwn = (ip) =>
  Object.values(networkInterfaces()).some((list) => list.some(({ address }) => address === ip.split('%')[0]))

const isAllowed = (ip, port) =>
  !TEST_FORWARDING_PORTS.split(',').includes(String(port)) && (LOOPBACK.test(ip) || MDNS_GROUP.test(ip) || isOwn(ip))

/** Replaces methods with `wrapper(original, args, receiver)`. A proxy keeps the properties that `promisify` reads. */
function wrap(object, names, wrapper) {
  for (const name of names)
    object[name] = new Proxy(object[name], { apply: (method, self, args) => wrapper(method.bind(self), args, self) })
}

/** Guards Node's bindings, which every client library passes through with the final IP address. */
function guardSockets() {
  const unreachable = -constants.errno.ENETUNREACH
  const { TCP } = process.binding('tcp_wrap')
  const { UDP } = process.binding('udp_wrap')
  const guard = (socket, name, ipAt, portAt) =>
    wrap(socket.prototype, [name, `${name}6`], (call, args) =>
      // A connected UDP socket sends without an address.
      args[ipAt] === undefined || isAllowed(args[ipAt], args[portAt]) ? call(...args) : unreachable,
    )
  guard(TCP, 'connect', 1, 2)
  guard(UDP, 'connect', 0, 1)
  guard(UDP, 'send', 4, 3)
}

function guardDns() {
  const guardLookup = (api, fail) =>
    wrap(api, ['lookup'], (lookup, [name, ...rest]) => {
      if (!name || isIP(name)) return lookup(name, ...rest)
      if (/(^|\.)localhost\.?$/i.test(name) || name === hostname()) return lookup('localhost', ...rest)
      const details = { code: 'ENOTFOUND', syscall: 'getaddrinfo', hostname: name }
      return fail(Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), details), rest.at(-1))
    })
  guardLookup(dns, (err, callback) => process.nextTick(callback, err))
  guardLookup(dns.promises, (err) => Promise.reject(err))
  syncBuiltinESMExports()

  const { prototype } = process.binding('cares_wrap').ChannelWrap
  const queries = Object.getOwnPropertyNames(prototype).filter((name) => /^(query|getHostByAddr)/.test(name))
  wrap(prototype, queries, (query, [request, name], channel) => {
    if (channel.getServers().every(([ip, port]) => isAllowed(ip, port || 53))) return query(request, name)
    process.nextTick(() => request.oncomplete('ECONNREFUSED'))
    return 0
  })
}

/** Passes the guard to a child, whatever its environment. A network namespace needs none, as it has no route out. */
function spawnGuarded(spawn, [options]) {
  const given = options.envPairs.find((pair) => pair.startsWith('NODE_OPTIONS=')) ?? 'NODE_OPTIONS='
  const preload = ENTERS_NAMESPACE.test(options.args.join(' ')) ? '' : ` ${PRELOAD}`
  const variables = [
    given.replaceAll(PRELOAD, '').trimEnd() + preload,
    `TEST_FORWARDING_PORTS=${TEST_FORWARDING_PORTS}`,
  ]
  const others = options.envPairs.filter((pair) => !/^(NODE_OPTIONS|TEST_FORWARDING_PORTS)=/.test(pair))
  options.envPairs = [...others, ...variables]
  if (options.file === 'env' && options.args[1] === '-i') options.args = options.args.toSpliced(2, 0, ...variables)
  return spawn(options)
}

wrap(ChildProcess.prototype, ['spawn'], spawnGuarded)
wrap(process.binding('spawn_sync'), ['spawn'], spawnGuarded)
if (!PACKAGE_MANAGER.test(process.argv[1] ?? '')) {
  guardSockets()
  guardDns()
}
