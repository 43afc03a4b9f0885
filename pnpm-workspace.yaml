packages: ["packages/*", "apps/*", "tests/*", "examples/*", "!examples/cluster-plugin-hello"]
# The version pin of the package manager itself is not recorded: pnpm 12 would ask for platform packages that were never published.
pmOnFail: ignore
# Engine checks run against the Node that the workspace installs, not against the one of the shell.
nodeVersion: 24.21.0
verifyDepsBeforeRun: false
# Otherwise an install after `git pull` would not build what has changed, unless a dependency has.
optimisticRepeatInstall: false
allowBuilds:
  pnpm: true
  esbuild: true
  classic-level: true
  # Only prints a notice.
  protobufjs: false
overrides:
  # Only for phones; 300 packages that no Node program loads.
  react-native-webrtc: "-"
  # @helia/bitswap, a partner in tests, uses its types only.
  # It brings WebRTC with a native binary, UPnP, HTTP gateways: 200 packages nobody loads.
  "@helia/libp2p": "-"
