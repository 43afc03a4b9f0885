import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { changed } from './config/golden-file.ts'
import { temporaryFolder } from './folder.ts'

/**
 * A script that loads all modules of a peer, and then creates each kind of IPFS node in turn. After each one, it prints
 * which modules of the embedded IPFS node have been loaded.
 */
const LOADED = `
  import { registerHooks } from 'node:module'
  const loaded = []
  registerHooks({
    load(url, context, next) {
      const name = url.split('/ipfs-connector/src/embedded/')[1]
      if (name !== undefined) loaded.push(name)
      return next(url, context)
    },
  })
  const [source, folder, ...configs] = process.argv.slice(1)
  await import(source + '/peer/run-peer.ts')
  const { readConfig } = await import(source + '/config/load.ts')
  const { createIpfs } = await import(source + '/peer/ipfs.ts')
  for (const json of configs) {
    const { config } = readConfig(JSON.parse(json), 'service.json', folder, {})
    await createIpfs(config, folder, {})
    console.log(loaded.splice(0).join())
  }
  process.exit()`

it('a peer that uses Kubo loads only the configuration of the embedded node', async () => {
  const sections = [{ ipfshttp: { node_multiaddress: '/ip4/127.0.0.1/tcp/1' } }, { embedded: { folder: 'blocks' } }]
  const configs = sections.map((section) => JSON.stringify(changed({ ipfs_connector: section })))
  const source = join(import.meta.dirname, '../src')
  const args = ['--conditions=@cluster/source', '--input-type=module', '-e', LOADED, source, temporaryFolder()]
  const { stdout } = await promisify(execFile)(process.execPath, [...args, ...configs])
  const [withKubo, embedded] = stdout.split('\n')
  expect(withKubo).toBe('config.ts,network-defaults.ts')
  expect(embedded).toContain('connector.ts')
})
