import { count } from '../../format.ts'

/** The user-facing strings about buckets. */
export const bucketTexts = {
  title: 'Buckets',
  none: 'No buckets yet. An S3 client, such as rclone or restic, creates them with an S3 key.',
  name: 'Name',
  objects: 'Objects',
  size: 'Size',
  objectCount: (n: number) => count(n, 'object', 'objects'),
  more: (n: number) => `and ${count(n, 'more bucket', 'more buckets')}: "ipfs-cluster-ctl buckets ls" lists them all`,
  path: 'Folder',
  empty: 'No objects.',
  unnamed: '(no name)',
  previous: 'Previous',
  next: 'Next',
} as const
