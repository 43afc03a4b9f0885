import { copyFile, mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { nodeFlags } from './node-flags.ts'

/**
 * Starts a program with the Node beside it, by the name under which it is called. `uname` is not asked: a shell that runs
 * under Rosetta gets another processor from it.
 */
const script = (home: string, node: string, flags: readonly string[]): string => `#!/bin/sh
name=\${0##*/}
file=$0
while [ -L "$file" ]; do
  target=$(readlink "$file")
  case $target in
    /*) file=$target ;;
    *) file=\${file%/*}/$target ;;
  esac
done
home=\${file%/*}/../${home}
flags=
[ "$name" = ipfs-cluster-service ] && flags='${flags.join(' ')}'
exec "$home/${node}" $flags "$home/apps/\${name#ipfs-cluster-}/bin/$name.cjs" "$@"
`

/** Makes the file for both programs where a changed Node would have to be signed anew: Node stays as it is. */
export async function writeScript(node: string, place: string, home: string): Promise<void> {
  const to = 'bin/node'
  await mkdir(dirname(join(place, home, to)), { recursive: true })
  await copyFile(node, join(place, home, to))
  await writeFile(join(place, 'bin/ipfs-cluster-service'), script(home, to, await nodeFlags()), { mode: 0o755 })
}
