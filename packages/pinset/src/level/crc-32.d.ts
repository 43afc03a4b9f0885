/** The package declares types only for its CRC-32 module. Its CRC-32C module has the same interface. */
declare module 'crc-32/crc32c.js' {
  const crc32c: typeof import('crc-32')
  export default crc32c
}
