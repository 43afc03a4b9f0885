import { globSync, mkdirSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { transformSync } from 'esbuild'

const EXAMPLE = join(import.meta.dirname, '../../../examples/cluster-plugin-hello')
/** The packages of oclif by major version. `oclif generate` writes plugins for 4. The example and the programs use 5. */
const OCLIF = { 4: 'oclif-core-4', 5: '@oclif/core' }
type OclifMajor = keyof typeof OCLIF

/** What `oclif manifest` does. Like that command, it imports the plugin's commands outside of any program. */
const MANIFEST = `
import { writeFileSync } from 'node:fs'
import { Plugin } from '@oclif/core'
const plugin = new Plugin({ root: process.cwd(), type: 'core', ignoreManifest: true, errorOnManifestCreate: true })
await plugin.load()
writeFileSync('oclif.manifest.json', JSON.stringify(plugin.manifest))`

/** Makes oclif importable from everything below a directory, by default in the generator's version. */
export function linkOclif(folder: string, major: OclifMajor = 4): void {
  mkdirSync(join(folder, 'node_modules/@oclif'), { recursive: true })
  const oclif = realpathSync(join(import.meta.dirname, '../node_modules', OCLIF[major]))
  symlinkSync(oclif, join(folder, 'node_modules/@oclif/core'))
}

/** Builds the oclif-generated example plugin. It lists no dependencies, so that npm needs no network: see `linkOclif`. */
export function buildGeneratedPlugin(target: string, version = '0.0.0'): void {
  for (const name of globSync('**/*.ts', { cwd: join(EXAMPLE, 'src') })) {
    const file = join(target, 'dist', name.replace(/\.ts$/, '.js'))
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, transformSync(readFileSync(join(EXAMPLE, 'src', name), 'utf8'), { loader: 'ts' }).code)
  }
  const generated: object = JSON.parse(readFileSync(join(EXAMPLE, 'package.json'), 'utf8'))
  const scripts = { prepack: 'node manifest.js', postpack: 'rm oclif.manifest.json' }
  const own = { version, scripts, bin: {}, dependencies: {}, devDependencies: {} }
  writeFileSync(join(target, 'package.json'), JSON.stringify({ ...generated, ...own }))
  writeFileSync(join(target, 'manifest.js'), MANIFEST)
}

/** Installs the plugin as release 1.0.0 did, without the command that only ipfs-cluster-ctl can load. */
export function installGeneratedPlugin(folder: string, major?: OclifMajor): void {
  const target = join(folder, 'node_modules/cluster-plugin-hello')
  linkOclif(target, major)
  buildGeneratedPlugin(target)
  rmSync(join(target, 'dist/commands/pin'), { recursive: true })
  writeFileSync(join(folder, 'package.json'), '{"dependencies":{"cluster-plugin-hello":"0.0.0"}}')
}
