# The `prepare` script: builds everything at the end of an install.
case $npm_execpath in
  */npm-cli.js) ;;
  *)
    # npx would run a `programs` directory that npm has left here, instead of this build.
    rm -rf programs
    exec sh tools/build/build.sh
    ;;
esac

# Since package.json lists the programs, `npx ipfs-cluster-ctl` in a checkout first links the checkout into its cache,
# which runs this script. Without `programs`, npx then finds the checkout's own build in node_modules/.bin.
if [ "$npm_command" = exec ]; then exit 0; fi

# npm runs this part when installing from a git URL. It does not understand the workspace, so pnpm does the install.
# npm then packs the `programs` directory, which holds all programs and their dependencies.
set -e
if [ ! -e programs ]; then
  # `npm install --global` sets this variable, but the install below must be local.
  unset npm_config_global
  npx --yes pnpm@12 install --frozen-lockfile --ignore-scripts
  PATH=$PWD/node_modules/.bin:$PATH
  # glibc can lose the wakeup of one of several idle threads (https://sourceware.org/bugzilla/show_bug.cgi?id=25847).
  # A server's next request repeats it, but a script that awaits one file operation at a time hangs.
  export UV_THREADPOOL_SIZE=1
  for folder in packages/dashboard apps/ctl apps/service; do (cd $folder && node build.ts); done
  exec node tools/release/lay-out.ts programs
fi

# npm runs this script again before packing. With `--global`, it has by then symlinked this temporary directory at the
# path where it is about to unpack the package. Replace that symlink with an empty directory.
place=$npm_config_global_prefix/lib/node_modules/ipfs-cluster-typescript
if [ -L "$place" ]; then rm "$place" && mkdir "$place"; fi
