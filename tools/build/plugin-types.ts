import { rollup } from 'rollup'
import { dts } from 'rollup-plugin-dts'

/**
 * Rolls up the types of `src/plugin.ts` into one file for TypeScript plugins. The packages that define them are
 * bundled, so they are not installed with the program. Run it in the program's directory, with the output file as
 * argument.
 */
const [file = 'dist/plugin.d.ts'] = process.argv.slice(2)
const bundle = await rollup({
  input: 'src/plugin.ts',
  // Plugins bring their own oclif.
  external: [/^node:/, /^@oclif\//],
  plugins: [dts({ respectExternal: true, tsconfig: 'tsconfig.json', compilerOptions: { preserveSymlinks: false } })],
})
await bundle.write({ file, format: 'es' })
