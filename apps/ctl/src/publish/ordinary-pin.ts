import { type CidText, isUnsetTime, kindOf, PinKey, pinViews, publishedMark } from '@cluster/interface'
import { shareUrl, startSharing } from '@cluster/rest-api/client'
import { waitWithProgress } from '../commands/pin/status-after.ts'
import { failIfIncomplete } from '../commands/upload-command.ts'
import { escapeError } from '../format/escape.ts'
import { isVersion, lookUp, quoted } from '../pin-names.ts'
import { unlessGone } from '../unless-gone.ts'
import { type Job, rulesOf, type Upload } from './job.ts'
import { noteShare } from './shares.ts'
import { hiddenConsent, note, printPublished } from './sites.ts'

/** Also warns of the files and links that need a site. */
export function cidUrls(job: Job, cid: CidText): readonly string[] {
  const { gateway, content } = job
  const url = shareUrl(gateway, { cid, name: content.name }, !content.isFolder)
  const isPath = url?.endsWith(`/ipfs/${cid}/`)
  const hostOnly = 'files' in content ? content.files.hostOnly : []
  for (const text of [...rulesOf(job).siteOnly, ...(isPath ? hostOnly : [])]) note(`warning: ${text}`)
  return [url ?? []].flat()
}

/** The name of a new pin, which lists show. Empty if it has versions: a site or a backup must not resolve to this pin. */
export async function pinNameOf(job: Job): Promise<string> {
  const name = job.content.name.toWellFormed()
  if (name === '' || ('cid' in job.content && job.content.isPin)) return ''
  const pins = (await lookUp(job, name))?.pins ?? []
  if (pins.some(isVersion)) return ''
  if (pins.length > 0)
    note(`${quoted(name)} is already the name of a pin, which stays. New content also gets that name.`)
  return name
}

/** Pins content that had no lasting pin of its own. Any other keeps its options. */
async function keepPinned(job: Job, cid: CidText, name: string): Promise<void> {
  const { client, content, replication, userAllocations } = job
  const stored = await client.allocation(cid).catch(unlessGone)
  const kept = stored && pinViews(stored).own
  // A version needs no second pin, which would outlive it. In crdt mode, a new pin may not be visible yet.
  const isHeld = kept === undefined ? 'cid' in content && content.isPin : kindOf(kept) !== 'upload'
  if (!isHeld) {
    // With the mark, stored content that the peer refuses to publish gets no pin.
    const marks = { [PinKey.published]: publishedMark(cid, job.expiresAt), ...hiddenConsent(job.allowsHidden) }
    await client.pin(cid, { ...replication, userAllocations, name, ...('cid' in content && { metadata: marks }) })
    if ('cid' in content) note(`This now has a pin of its own, which stays until you run "pin rm ${cid}".`)
  } else if (kept === undefined)
    note('The link also ends when this version is removed, or the cluster unpins it as an old one.')
  else if (!isUnsetTime(kept.expireAt))
    note('warning: this content was pinned already, and its URL stops working when that pin expires')
}

/** `why` says why a name has not become a site. */
export async function finishOrdinaryPin(
  job: Job,
  { cid, existed, singleCopy }: Pick<Upload, 'cid' | 'singleCopy'> & { readonly existed?: true },
  name: string,
  why: string | undefined,
): Promise<void> {
  const { client, content, gateway, replication, timeoutMs } = job
  if (existed) await keepPinned(job, cid, name)
  failIfIncomplete(singleCopy, singleCopy && 'Run the command again once it is replicated, to get the URL')
  const minimum = await client.allocation(cid).then(
    (pin) => pin.replicationFactorMin,
    () => replication.replicationFactorMin,
  )
  // A stored pin has just been read, and need not wait for a peer that is down.
  if ('files' in content || !content.isPin)
    await waitWithProgress(client, { cid, mode: 'recursive', target: 'pinned', minimum, timeoutMs })
  // The mark also has the peer check stored content, before its URL is given out.
  if (gateway.isPublishedOnly || 'cid' in content)
    await startSharing(client, cid, job).catch((err: unknown) => {
      if ('files' in content) note(`The upload stays pinned, without a link, until you run "pin rm ${cid}".`)
      throw err
    })
  if (why !== undefined) {
    note(`This is an ordinary pin with the URL of its CID: ${escapeError(why)}.`)
    note('Each version has another URL, and older versions are not freed: remove them with "pin rm".')
  }
  await noteShare(job, gateway, { cid, name: content.name }, content.isFolder)
  printPublished(job, cidUrls(job, cid), { cid })
}
