import { basename, dirname } from 'node:path'
import type { Logger } from '@cluster/interface'
import { jsonFilesIn } from '@cluster/runtime/files'
import { type AdmissionFile, AdmissionRecords, type AdmissionSource } from '../membership/peers/index.ts'

/** A removed machine knows the secret whichever pinset follows, so the file is beside the data directory. */
export const admissionFileBeside = (folder: string): AdmissionFile => ({
  files: jsonFilesIn(dirname(folder)),
  name: `${basename(folder)}.admissions`,
})

/** Adds the records in these backups to those of a stopped peer, whichever secret it will start with. Throws DISK_FAILED. */
export async function restoreAdmissions(
  folder: string,
  backups: readonly AdmissionSource[],
  logger: Logger,
): Promise<void> {
  for (const secretId of new Set(backups.flatMap(({ admissions }) => admissions?.secretId ?? []))) {
    const records = new AdmissionRecords({ file: admissionFileBeside(folder), secretId, logger })
    await records.load()
    records.restore(backups)
    await records.save()
  }
}
