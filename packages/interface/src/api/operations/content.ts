/** Uploads and downloads. */

import type { NameTarget } from '../../accounts.ts'
import { PATH_NAMESPACES } from '../../cid-text.ts'
import type { ContentDag, ContentEntry, ContentFile } from '../../content.ts'
import { decodeFileName, encodeFileName } from '../../file-name.ts'
import type { CidText } from '../../pin.ts'
import type { AddedOutput, AddOptions, AddSource, BlockRef, ResolveOptions, UploadPart } from '../../ports.ts'
import type { AbortOptions, ChangeOptions } from '../../runtime.ts'
import { method, one, operation, route, signature, stream } from '../operation.ts'
import { ADD_OPTIONS, boolean, CONSISTENT, option, PIN_OPTIONS, string } from '../parameters.ts'
import * as s from '../schema.ts'

/** Maximum length of the target of an uploaded symlink. */
export const SYMLINK_BYTES_MAX = 64 * 1024
/** Maximum number of blocks in a request to `POST /blocks/missing`, and the maximum length of their CIDs. */
export const MISSING_BLOCKS_MAX = 1_024
export const CID_CHARACTERS_MAX = 128
/** Maximum number of paths in a request to `POST /tar`, and the maximum size of its body. */
export const TAR_PATHS_MAX = 100_000
export const TAR_BODY_BYTES_MAX = 8 << 20

/** One line of the response to `POST /add`. Progress lines have no CID. */
export const addedOutput = s.named('AddedOutput', () =>
  s.object<AddedOutput>({
    name: s.string,
    cid: s.nullable(s.nonEmpty(s.cid)),
    bytes: s.omitEmpty(s.orUndefined(s.bigint)),
    size: s.omitEmpty(s.orUndefined(s.bigint)),
    allocations: s.omitEmpty(s.orUndefined(s.strings(s.peerId))),
    kept: s.optional(
      s.string,
      'on the last line, if the root had a pin: the options that it keeps instead of those of the upload',
    ),
    keptName: s.optional(
      s.string,
      'with `kept`, if the name of the upload has not taken effect: the name of the pin, or empty for a token that cannot read',
    ),
    version: s.optional(s.string, 'with `keep`, on the last line: the ID of the pin request of the version'),
    loss: s.optional(
      s.string,
      'with `version`, if a backup has lost so much that the version counts as incomplete: what it has lost',
    ),
    singleCopy: s.optional(
      s.string,
      'on the last line, if factor -1 has yielded a single copy in a cluster of several peers: why, and the fix. `POST /add` sends it only with `Accept: application/x-ndjson`',
    ),
    url: s.optional(s.string, 'with `publish`, on the last line: where the gateway serves the content'),
  }),
)

/** A file name that is not UTF-8, which not every JSON parser would keep in a string. */
const base64Name = s.convert<string, string>(
  s.string,
  (name) => btoa(Array.from(encodeFileName(name), (byte) => String.fromCharCode(byte)).join('')),
  (text) => decodeFileName(Uint8Array.from(atob(text), (char) => char.charCodeAt(0))),
)

const contentEntry = s.named('ContentEntry', () =>
  s.object<ContentEntry>({
    name: s.string,
    cid: s.cid,
    size: s.doc(s.bigint, 'size in bytes; for a directory, the size of all its content plus IPFS overhead'),
    isFolder: s.boolean,
    exactName: s.keyed('name_base64', s.optional(base64Name, 'the bytes of a name that is not UTF-8')),
    dagSize: s.optional(s.bigint, 'the cumulative size that the link to the entry declares (`Tsize`)'),
    mode: s.optional(s.count, 'the POSIX permissions, if they are stored'),
    mtime: s.optional(
      s.object<NonNullable<ContentEntry['mtime']>>({ secs: s.int64, nsecs: s.count }),
      'the modification time since 1970, if it is stored',
    ),
    target: s.optional(s.string, 'the target of a symlink'),
    exactTarget: s.keyed('target_base64', s.optional(base64Name, 'the bytes of a target that is not UTF-8')),
    change: s.optional(
      s.oneOf(['added', 'removed', 'modified', 'metadata']),
      'how the entry differs from `base`; with `metadata`, only its mode or time does',
    ),
    error: s.optional(s.string, 'with `skip-unreadable`: why the entry, or a part of the directory, cannot be read'),
  }),
)

const missingBlocks = s.named('MissingBlocks', () => s.wrapped('missing', s.strictList(s.cid)))

const nameTarget = s.named('NameTarget', () =>
  s.object<NameTarget>({
    name: s.string,
    cid: s.cid,
    addedAt: s.withDefault(s.timeMs, 0),
    hasVersions: s.doc(s.boolean, 'whether the name is that of a named pin'),
  }),
)

const namespaces = [...PATH_NAMESPACES, 'name']

const SKIP_UNREADABLE = option.boolean(
  'skip-unreadable',
  'skipsUnreadable',
  'In a tar or a listing, mark the entries that are malformed or unavailable, and go on.',
)

const UPLOAD_OPTIONS = [
  ...ADD_OPTIONS,
  ...PIN_OPTIONS,
  boolean(
    'publish',
    'publish the content on the gateway, and report its `url`; with `hidden`, also its hidden entries',
  ),
]

const DOWNLOAD_OPTIONS = [
  string('format', '`car` for the DAG, `raw` for its root block, or `tar` for its files.'),
  string(
    'filename',
    'The name under which a browser saves the response. Default: the last name of the path, or the CID. A tar unpacks under this name without `.tar`, or else under the CID.',
  ),
  string('dag-scope', 'The blocks in a CAR: `block`, `entity` or `all` (the default).'),
  string('entity-bytes', 'Limits a CAR to a range of a file, such as `0:1023` or `-1024:*`.'),
  string('car-dups', '`y` repeats a block in a CAR wherever it is linked. Default: `n`.'),
  SKIP_UNREADABLE,
]

export const CONTENT_OPERATIONS = {
  /** A handler receives complete arguments. `addSourcesOf` and `addOptionsOf` make them from ordinary ones. */
  add: operation(
    'POST /add',
    'add',
    'Add files or a CAR file to IPFS, and pin the root.',
    { kind: 'add', codec: addedOutput } as const,
    {
      query: UPLOAD_OPTIONS,
      body: 'multipart',
      signature:
        signature<
          (
            sources: AsyncIterable<AddSource>,
            addOptions: AddOptions,
            options?: ChangeOptions,
          ) => AsyncIterable<AddedOutput>
        >(),
    },
  ),
  upload: route(
    'POST /upload',
    'upload',
    'Add files with an upload token, from a web page on any origin. The first attempt uses up the token.',
    { kind: 'add', codec: addedOutput } as const,
    { query: UPLOAD_OPTIONS, body: 'multipart' },
  ),
  missingBlocks: operation(
    'POST /blocks/missing',
    'add',
    'List those of the given blocks that an incremental upload has to send.',
    one(missingBlocks),
    {
      bodySchema: (z) => {
        const block = z.strictObject({ cid: z.string().max(CID_CHARACTERS_MAX), size: z.int().min(0) })
        return z.strictObject({ blocks: z.array(block).max(MISSING_BLOCKS_MAX) })
      },
      signature: signature<(blocks: readonly BlockRef[], options?: AbortOptions) => Promise<readonly CidText[]>>(),
    },
  ),
  /**
   * Pins the roots once the allocated peers have their whole DAGs. While that takes, it yields an item without `cid` and
   * `bytes` every few seconds. Refuses `shard`, `noPin` and `verify`. The data of the parts is not copied, and must not
   * be modified.
   */
  addBlocks: operation(
    'POST /add/blocks',
    'add',
    'Add the missing blocks of a DAG that the client has built, and pin the root.',
    { kind: 'add', codec: addedOutput } as const,
    {
      query: UPLOAD_OPTIONS,
      body: 'frames',
      signature:
        signature<
          (
            parts: AsyncIterable<UploadPart>,
            addOptions: AddOptions,
            options?: ChangeOptions,
          ) => AsyncIterable<AddedOutput>
        >(),
    },
  ),
  /** Throws NAME_NOT_FOUND, NAME_AMBIGUOUS. */
  resolveName: operation(
    'GET /names/:name',
    'read',
    'Get the CID that the name of a pin stands for.',
    one(nameTarget),
    {
      query: [CONSISTENT],
    },
  ),
  file: route(
    'GET /content/:namespace/*',
    'read',
    'Download the file at an IPFS path or at `/name/NAME/PATH`, or its DAG as an archive. Supports `Range`, `If-Range`, `If-Match` and `If-None-Match`.',
    { kind: 'file' } as const,
    { query: DOWNLOAD_OPTIONS, namespaces },
  ),
  tar: route(
    'POST /tar/:namespace/*',
    'read',
    'Download some paths of the directory at an IPFS path as a tar archive.',
    { kind: 'file' } as const,
    {
      query: [SKIP_UNREADABLE],
      bodySchema: (z) => z.strictObject({ paths: z.array(z.string().min(1)).max(TAR_PATHS_MAX) }),
    },
  ),
  folder: operation(
    'GET /folder/:namespace/*',
    'read',
    'List the directory at an IPFS path or at `/name/NAME/PATH`. For a file, lists just that file.',
    stream(contentEntry),
    {
      query: [
        option.boolean('recursive', 'isRecursive', 'Also list all that is below each directory, with paths as names.'),
        option.boolean('self', 'includesSelf', 'Start with the directory itself, under the name `.`.'),
        option.string(
          'search',
          'search',
          'Only the entries of the directory itself whose name has this text, ignoring case and accents.',
        ),
        option.string(
          'base',
          'base',
          'An IPFS path to compare with. Lists only the entries that differ, at any depth.',
        ),
        SKIP_UNREADABLE,
      ],
      namespaces,
      handler: 'entriesAt',
    },
  ),
  addCar: method(
    'add',
    'iterable',
    signature<
      (car: AsyncIterable<Uint8Array>, addOptions: AddOptions, options?: ChangeOptions) => AsyncIterable<AddedOutput>
    >(),
  ),
  /** The CID that a path (`/ipfs/…`, `/ipns/…`, `/ipld/…`) points to. */
  resolve: method('any', 'promise', signature<(path: string, options?: ResolveOptions) => Promise<CidText>>()),
  /** The file at an IPFS path or at `/name/NAME/PATH`. Throws IPFS_FAILED if there is none. */
  fileAt: method('read', 'promise', signature<(path: string, options?: AbortOptions) => Promise<ContentFile>>()),
  /** The DAG at such a path, of any codec. Throws PATH_NOT_FOUND if a segment of the path does not exist. */
  dagAt: method('read', 'promise', signature<(path: string, options?: AbortOptions) => Promise<ContentDag>>()),
} as const
