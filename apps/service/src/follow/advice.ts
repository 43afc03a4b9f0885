import { basename, dirname } from 'node:path'
import { shellWord } from '../shell-word.ts'
import { defaultRoot, NAME, socketOf } from './follower.ts'

/**
 * Returns a function that points the commands in a piece of advice at the follower in `folder`. As written, they would
 * go to the default directory or port, which belong to no peer or to another one.
 */
export function rewordFor(folder: string): (text: string) => string {
  const root = dirname(folder) === defaultRoot() ? '' : ` --config ${shellWord(dirname(folder))}`
  const doctor = `${NAME}${root} ${shellWord(basename(folder))} doctor`
  const service = `ipfs-cluster-service --config ${shellWord(folder)}`
  const ctl = `ipfs-cluster-ctl --host ${shellWord(socketOf(folder))}`
  return (text) =>
    text
      .replace(/`(?:ipfs-cluster-service )?doctor`/g, () => `\`${doctor}\``)
      .replace(/`ipfs-cluster-service (?=status|state|config)/g, () => `\`${service} `)
      .replace(/`ipfs-cluster-ctl (?!--host)/g, () => `\`${ctl} `)
}
