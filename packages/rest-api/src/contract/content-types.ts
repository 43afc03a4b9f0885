/** The media types of the responses to `GET /content`. */
export const CONTENT_TYPES = {
  file: 'application/octet-stream',
  car: 'application/vnd.ipld.car',
  raw: 'application/vnd.ipld.raw',
  tar: 'application/x-tar',
} as const

/** The media type of the body of `POST /add/blocks`. */
export const UPLOAD_TYPE = 'application/vnd.ipfs-cluster.upload'
/** Names some of the first blocks of such an upload. */
export const UPLOAD_SAMPLE = { header: 'x-upload-sample', blocksMax: 16 } as const
