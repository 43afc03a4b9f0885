import { retentionOf, retentionText } from '@cluster/accounts/versions'
import { type AccountView, type AddOptions, isIncompleteVersion, PinKey } from '@cluster/interface'
import { addOptions, once } from '@cluster/testkit'
import { pass, run } from '@cluster/testkit/harness'
import { account, reaches } from './accounts.ts'

export const DAY = 86_400_000
export const SOURCE = { [PinKey.savedFrom]: 'laptop:/docs' }

export type Night = Partial<AddOptions> & { readonly bytes?: number; readonly as?: AccountView }

/** Creates the account `alice`, whose laptop saves versions of the name `docs`. */
export async function backUpTo(cluster: Parameters<typeof account>[0]) {
  const owner = await account(cluster, 'alice')
  const laptop = cluster.viewOf('alice', ['read', 'add', 'pin'])
  const list = async () => (await owner.requests.list({ name: 'docs' })).requests
  return {
    owner,
    list,
    /** Uploads `text` as `save` does, waits until the version is pinned, and returns what it has lost. */
    async save(text: string, { bytes = 1_000, as = laptop, metadata, ...more }: Night = {}) {
      const sources = ReadableStream.from([{ type: 'file' as const, path: 'f', content: once(text.padEnd(bytes)) }])
      const options = { name: 'docs', keep: 'inherit', metadata: { text, ...SOURCE, ...metadata }, ...more }
      const last = (await run(Array.fromAsync(as.add(sources, addOptions(options))))).at(-1)
      await reaches(owner, last?.version ?? '', 'pinned')
      await pass(40)
      return last?.loss
    },
    /** Newest first. Incomplete ones end with a question mark. */
    texts: async () => (await list()).map((each) => `${each.metadata.text}${isIncompleteVersion(each) ? '?' : ''}`),
    policy: async () => retentionText(retentionOf(await list())),
  }
}
