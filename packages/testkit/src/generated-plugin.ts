import { globSync, mkdirSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { transformSync } from 'esbuild'

const EXAMPLE = join(import.meta.dirname, '../../../examples/cluster-plugin-hello')
/**
 * The directory of the @oclif/core version that is used by plugins from oclif's generator. Our programs use a newer
 * version.
 */
const OCLIF = join(import.meta.dirname, '../node_modules/oclif-core-4')

/** Installs the oclif-generated example plugin into a plugin directory, as npm would. */
export function installGeneratedPlugin(folder: string): void {
  const target = join(folder, 'node_modules/cluster-plugin-hello')
  mkdirSync(join(target, 'node_modules/@oclif'), { recursive: true })
  symlinkSync(realpathSync(OCLIF), join(target, 'node_modules/@oclif/core'))
  writeFileSync(join(folder, 'package.json'), '{"dependencies":{"cluster-plugin-hello":"0.0.0"}}')
  writeFileSync(join(target, 'package.json'), readFileSync(join(EXAMPLE, 'package.json')))
  for (const name of globSync('**/*.ts', { cwd: join(EXAMPLE, 'src') })) {
    const file = join(target, 'dist', name.replace(/\.ts$/, '.js'))
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, transformSync(readFileSync(join(EXAMPLE, 'src', name), 'utf8'), { loader: 'ts' }).code)
  }
}
