// npm reads the root package.json when installing from a git URL, and does not understand `workspace:`. So the dependencies
// that only a checkout needs in node_modules/.bin are added here: both programs and their bundled Node.
const { optionalDependencies } = require('./apps/service/package.json')
const programs = { '@cluster/ctl': 'workspace:*', '@cluster/service': 'workspace:*' }

module.exports = {
  hooks: {
    readPackage: (manifest) =>
      manifest.name === 'ipfs-cluster-typescript'
        ? { ...manifest, devDependencies: { ...manifest.devDependencies, ...programs }, optionalDependencies }
        : manifest,
    // The files of the `./harness` entries are for tests, and are not packed.
    beforePacking(manifest) {
      for (const path of Object.keys(manifest.exports ?? {}))
        if (path.startsWith('./harness')) delete manifest.exports[path]
      return manifest
    },
  },
}
