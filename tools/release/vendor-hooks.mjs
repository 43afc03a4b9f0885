import workspace from '../../.pnpmfile.cjs'

/**
 * pnpm's hooks for the tarballs of vendor.ts. They turn the `@cluster` dependencies into optional peers, which a package
 * manager takes from the project. pnpm looks up a regular dependency in a registry even if the project has it.
 * These hooks replace those of the workspace, and so call them.
 */
export const hooks = {
  beforePacking(manifest) {
    for (const name of Object.keys(manifest.dependencies ?? {})) {
      if (!name.startsWith('@cluster/')) continue
      delete manifest.dependencies[name]
      // Any version, since vendor.ts replaces all packages together.
      manifest.peerDependencies = { ...manifest.peerDependencies, [name]: '*' }
      manifest.peerDependenciesMeta = { ...manifest.peerDependenciesMeta, [name]: { optional: true } }
    }
    return workspace.hooks.beforePacking(manifest)
  },
}
