#!/bin/sh
# `unpack.sh DIST PLATFORM TARGET [VERSION]` unpacks one release archive: that of VERSION, or else the highest version.
set -e
dist=$1 platform=$2 target=$3 version=$4

if [ -z "$version" ]; then
  # With a tilde in place of its hyphen, a prerelease sorts before its release.
  version=$(ls "$dist" | sed -n "s/^ipfs-cluster-\([0-9].*\)-$platform\.tar\.gz\$/\1/p" | sed 's/-/~/' | sort -V | tail -n 1 | tr '~' -)
fi
archive=ipfs-cluster-${version:-VERSION}-$platform.tar.gz
if [ ! -f "$dist/$archive" ]; then
  echo "error: dist/ has no $archive. Fix: run \`npx pnpm release --platform $platform\`, or copy that archive there" >&2
  exit 1
fi
echo "installing $archive"
tar -xzf "$dist/$archive" --strip-components=1 -C "$target"
