import { copyFile, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { PROGRAMS } from '../docs/cli.ts'
import { nodeFlags } from './node-flags.ts'

/**
 * A launcher script that runs the bundled Node. The name that the script is invoked with selects the program. The
 * script avoids `uname`, which reports the wrong architecture in a shell running under Rosetta.
 */
const script = (home: string): string => `#!/bin/sh
app=service program=service flags='${nodeFlags().join(' ')}'
case \${0##*/} in
  ipfs-cluster-ctl) app=ctl program=ctl flags='${nodeFlags('ctl').join(' ')}'
    case " $* " in *' save '* | *'-keep '* | *-keep=*) ;; *) flags= ;; esac ;;
  ipfs-cluster-follow) program=follow ;;
esac
file=$0
while [ -L "$file" ]; do
  target=$(readlink "$file")
  case $target in
    /*) file=$target ;;
    *) file=\${file%/*}/$target ;;
  esac
done
home=\${file%/*}/../${home}
# Use a bundled library only if the system lacks it, because the bundled one may need a newer libc.
for folder in "$home"/lib/*; do
  for system in /usr/lib/*-linux-gnu /usr/lib64 /usr/lib; do
    [ -e "$system/\${folder##*/}" ] && folder=
    [ -z "$folder" ] && break
  done
  [ -d "$folder" ] && export LD_LIBRARY_PATH="\${LD_LIBRARY_PATH:+$LD_LIBRARY_PATH:}$folder"
done
exec "$home/bin/node" $flags "$home/apps/$app/bin/ipfs-cluster-$program.cjs" "$@"
`

/**
 * Copies Node to `home`, and writes the launchers of all programs. They are identical, so copying them over an
 * installation in which one is a symlink to the other does no harm.
 */
export async function writeScripts(node: string, target: string, home: string): Promise<void> {
  await mkdir(join(target, home, 'bin'), { recursive: true })
  await copyFile(node, join(target, home, 'bin/node'))
  for (const name of Object.keys(PROGRAMS)) await writeFile(join(target, 'bin', name), script(home), { mode: 0o755 })
}
