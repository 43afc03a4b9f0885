/** Recognizes the files that bundlers name after their content. A miss only makes an open page reload, so doubt means no. */

/** Next, Astro, Nuxt and SvelteKit hash the path of everything in these directories. */
const HASHED_DIRECTORY = /(^|\/)(_next\/static|_astro|_nuxt|_app\/immutable)\//
/** Of webpack, Hugo and Parcel. A date, even with a letter after it, is none. */
const HEX = /(^|[-._])(?!\d+[a-f]?[-._])(?![a-f]+\d{0,4}[-._])[\da-f]{8,}[-.]/
/** Only a hash has this place in the chunks of esbuild and the pages of VitePress, whatever it looks like. */
const FIXED_PLACE = /^chunk-[A-Z2-7]{8}\.|\.md\.[\w-]{8}(\.lean)?\.js$/
/** Vite and Rollup end a name with eight characters of base64url, and esbuild with eight of base32. */
const SHORT = /[-.]([\w-]{8})\.\w+$/
const WORDS = /^([A-Z]?[a-z]{3,}|[A-Z]{3,}|\d|[-_])+$/

export function hasContentHash(names: readonly string[]): boolean {
  const name = names.at(-1) ?? ''
  if (HASHED_DIRECTORY.test(names.join('/')) || HEX.test(name) || FIXED_PLACE.test(name)) return true
  const [, hash = ''] = SHORT.exec(name) ?? []
  // Five small letters in a row are a word more often than a part of a hash.
  if (!/.[A-Z]/.test(hash) || /[a-z]{5}/.test(hash)) return false
  // Some hashes look like words, such as DiwrgTda. In Vite's own directory, they are hashes all the same.
  return !WORDS.test(hash) || (names.at(-2) === 'assets' && /[a-z]/.test(hash))
}
