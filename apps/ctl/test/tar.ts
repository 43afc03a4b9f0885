import { Header, type HeaderData } from 'tar'

export const END = Buffer.alloc(1024)

/** An entry of a peer's archive. In `path` and `text`, each character is a byte. `text` is the content, or the target. */
export function entry(path: string, type: Header['type'], text = '', fields: HeaderData = {}): Buffer {
  const mode = type === 'Directory' ? 0o755 : 0o644
  const isLink = type === 'SymbolicLink' || type === 'Link'
  const record = Buffer.alloc(512 + (isLink ? 0 : Math.ceil(text.length / 512) * 512))
  const content = isLink ? { linkpath: text.slice(0, 99), size: 0 } : { size: text.length }
  new Header({ path: path.slice(0, 99), type, mode, ...fields, ...content }).encode(record)
  if (!isLink) record.write(text, 512, 'latin1')
  return Buffer.concat([
    ...(/^[ -~]{0,99}$/.test(path) ? [] : [entry('././@LongLink', 'NextFileHasLongPath', `${path}\0`)]),
    ...(isLink && text.length > 99 ? [entry('././@LongLink', 'NextFileHasLongLinkpath', `${text}\0`)] : []),
    record,
  ])
}
