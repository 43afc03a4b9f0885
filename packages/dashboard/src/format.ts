export { formatBytes as bytes } from '@cluster/runtime/text'

export const number = (value: number): string => value.toLocaleString('en')

export const count = (n: number, one: string, many: string): string =>
  `${n.toLocaleString('en')} ${n === 1 ? one : many}`

const SPANS = [
  [31_536_000, 'year'],
  [2_592_000, 'month'],
  [86_400, 'day'],
  [3_600, 'hour'],
  [60, 'minute'],
] as const

/** A time span in its largest unit. */
export const span = (ms: number): string => {
  const seconds = Math.max(0, ms / 1000)
  for (const [length, unit] of SPANS) {
    const n = Math.floor(seconds / length)
    if (n >= 1) return `${n} ${unit}${n === 1 ? '' : 's'}`
  }
  return 'a moment'
}

/** A relative time, past or future. */
export const ago = (time: number, now = Date.now()): string =>
  time <= now ? (now - time < 60_000 ? 'just now' : `${span(now - time)} ago`) : `in ${span(time - now)}`

export const dateTime = (time: number): string =>
  new Date(time).toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'short' })

/** Abbreviates a CID or peer ID to its start and end, which are enough to recognize it. */
export const short = (id: string, start = 8, end = 6): string =>
  id.length <= start + end + 1 ? id : `${id.slice(0, start)}…${id.slice(-end)}`

/** The peer's name, or its abbreviated ID if it has none. */
export const peerName = (peer: string, peername: string): string => peername || short(peer, 6, 6)

export const peerNameIn = (
  { peers }: { readonly peers: readonly { readonly peer: string; readonly peername: string }[] },
  peer: string,
): string => peerName(peer, peers.find((each) => each.peer === peer)?.peername ?? '')
