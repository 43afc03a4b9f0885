packages: ["packages/*", "apps/*", "tests/*", "tools", "examples/*", "!examples/cluster-plugin-hello"]
# Don't lock the package manager's own version: pnpm 12 would request platform packages that were never published.
pmOnFail: ignore
# Check engines against the Node that the workspace installs, not the one on PATH.
nodeVersion: 26.15.1
verifyDepsBeforeRun: false
# Otherwise an install after `git pull` would skip the build unless a dependency had changed.
optimisticRepeatInstall: false
allowBuilds:
  pnpm: true
  esbuild: true
  classic-level: true
  # Only compiles if there is no prebuilt binary.
  koffi: false
overrides:
  # Mobile only; it pulls in 300 packages that Node never loads.
  react-native-webrtc: "-"
  # @helia/bitswap, which the interop tests use, only needs its types.
  # It pulls in 200 unused packages: WebRTC with a native binary, UPnP, HTTP gateways.
  "@helia/libp2p": "-"
  # Plugins are installed with the user's npm, which oclif falls back on. Its own copies would add 25 MB.
  "@oclif/plugin-plugins>npm": "-"
  "@oclif/plugin-plugins>yarn": "-"
  # The compliance suite never loads them, and `kubo` downloads a binary when it is installed.
  "@ipfs-shipyard/pinning-service-compliance>ipfsd-ctl": "-"
  "@ipfs-shipyard/pinning-service-compliance>kubo": "-"
  "@ipfs-shipyard/pinning-service-compliance>kubo-rpc-client": "-"
  # It declares only rollup 3 and 4, but works with 5: tools/build/plugin-types.slow.long.test.ts checks its output.
  "rollup-plugin-dts>rollup:peer": "^5"
packageExtensions:
  # Its schema checks need the joi that enjoi was written for, not the suite's own.
  oas2joi:
    dependencies:
      "@hapi/joi": 14.5.0
