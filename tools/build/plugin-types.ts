import { rollup } from 'rollup'
import { dts } from 'rollup-plugin-dts'

/**
 * Rolls up the types of a program's `src/plugin.ts` into one declaration file for plugins written in TypeScript. This
 * is needed because the packages that define the types are bundled into the program, not installed with it. Run this
 * script in the program's directory, with the output file as argument.
 */
const [file = 'dist/plugin.d.ts'] = process.argv.slice(2)
// Without the source condition, the packages' types come from their build, which is three times as fast.
const compilerOptions = { preserveSymlinks: false, customConditions: [] }
const bundle = await rollup({
  input: 'src/plugin.ts',
  // Leave oclif's types out, because each plugin installs its own oclif.
  external: [/^node:/, /^@oclif\//],
  plugins: [dts({ respectExternal: true, tsconfig: 'tsconfig.json', compilerOptions })],
})
await bundle.write({ file, format: 'es' })
