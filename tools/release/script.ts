import { copyFile, mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { nodeFlags } from './node-flags.ts'

/**
 * A launcher script that runs the bundled Node. The name that the script is invoked with selects the program. The
 * script avoids `uname`, which reports the wrong architecture in a shell running under Rosetta.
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

/**
 * Writes one launcher script that serves both programs. It is used instead of an executable on platforms where a
 * modified Node binary would have to be signed again.
 */
export async function writeScript(node: string, target: string, home: string): Promise<void> {
  const to = 'bin/node'
  await mkdir(dirname(join(target, home, to)), { recursive: true })
  await copyFile(node, join(target, home, to))
  await writeFile(join(target, 'bin/ipfs-cluster-service'), script(home, to, await nodeFlags()), { mode: 0o755 })
}
