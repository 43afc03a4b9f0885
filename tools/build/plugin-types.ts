import { type Plugin, rollup } from 'rollup'
import { dts } from 'rollup-plugin-dts'

/**
 * Rolls up the types of a program's `src/plugin.ts` into one declaration file for plugins written in TypeScript. This
 * is needed because the packages that define the types are bundled into the program, not installed with it. Run this
 * script in the program's directory, with the output file as argument.
 */
const [file = 'dist/plugin.d.ts'] = process.argv.slice(2)
// Without the source condition, the packages' types come from their build, which is three times as fast.
const compilerOptions = { preserveSymlinks: false, customConditions: [] }
/**
 * `dts` exports each type of a namespace, such as zod's, through an alias. It copies the `in` and `out` of the type's
 * parameters, which TypeScript rejects in an alias of another type.
 */
const withoutAliasVariance: Plugin = {
  name: 'without-alias-variance',
  renderChunk: (code) =>
    code.replace(/^type [\w$]+<.*> = [\w$]+<[\w$, ]+>;$/gm, (alias) => alias.replace(/(?<=<|, )(?:in |out )+/g, '')),
}
const bundle = await rollup({
  input: 'src/plugin.ts',
  // Leave oclif's types out, because each plugin installs its own oclif.
  external: [/^node:/, /^@oclif\//],
  plugins: [dts({ respectExternal: true, tsconfig: 'tsconfig.json', compilerOptions }), withoutAliasVariance],
})
await bundle.write({ file, format: 'es' })
