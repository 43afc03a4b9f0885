// Runs @ipfs-shipyard/pinning-service-compliance without the internet: `node compliance.ts -s URL TOKEN`. Its checks
// are unchanged. It reads the schemas from the file PINNING_SPEC, and writes its reports to the current directory.
import { registerHooks } from 'node:module'
import util from 'node:util'
import { eventually } from '@cluster/testkit'

const main = import.meta.resolve('@ipfs-shipyard/pinning-service-compliance')
const moduleOf = (name: string): string => new URL(`utils/${name}.js`, main).href
const [url = '', token = ''] = process.argv.slice(-2)

function withConstant(source: string, name: string, value: unknown): string {
  const declaration = new RegExp(`^const ${name} = .*`, 'm')
  if (!declaration.test(source)) throw new Error(`the compliance suite no longer declares ${name}`)
  return source.replace(declaration, () => `const ${name} = ${JSON.stringify(value)}`)
}

registerHooks({
  load(module, context, next) {
    const loaded = next(module, context)
    if (module !== moduleOf('constants')) return loaded
    const source = withConstant(String(loaded.source), 'specLocation', process.env.PINNING_SPEC)
    return { ...loaded, source: withConstant(source, 'docsDir', process.cwd()) }
  },
})

// The suite's schema checks use functions that Node 23 has removed.
Object.assign(util, {
  isObject: (value: unknown) => typeof value === 'object' && value !== null,
  isNumber: (value: unknown) => typeof value === 'number',
  isFunction: (value: unknown) => typeof value === 'function',
  isUndefined: (value: unknown) => value === undefined,
})

async function isSettled(): Promise<boolean> {
  const response = await fetch(`${url}/pins?status=queued,pinning`, { headers: { authorization: `Bearer ${token}` } })
  return JSON.parse(await response.text()).count === 0
}

// The suite makes one call per second, and its search by name assumes that the previous call's pin is pinned by then.
// Waiting for that instead is both faster and reliable.
const queue = (await import(moduleOf('getQueue'))).getQueue(url, { concurrency: 1 })
const add = queue.add.bind(queue)
queue.add = (call: () => Promise<{ pin?: { name?: string } } | undefined>, options: unknown) =>
  add(async () => {
    const result = await call()
    if (result?.pin?.name) await eventually(isSettled)
    return result
  }, options)

await import(main)
