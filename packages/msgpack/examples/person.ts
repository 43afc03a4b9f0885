import { array, Decoder, field, optional, record, struct, text, uint64 } from '@cluster/msgpack'

/** In Go: struct { Name string `codec:"n"`; Tags []string `codec:"t,omitempty"`; … } */
const person = struct('ugorji', {
  name: field('n', text()),
  tags: optional('t', array(text())),
  extra: optional('e', record(text())),
  balance: optional('b', uint64()),
})

export const run = (print: (line: string) => void): void => {
  const encoded = person.encode({ name: 'Ada', tags: [], extra: { team: 'blue' }, balance: 2n ** 60n })
  print(Buffer.from(encoded).toString('hex'))
  print(String(person.decode(encoded).balance))

  // Decode a value that arrives in chunks and is followed by other data.
  const decoder = new Decoder({ maxValueBytes: 10_000 })
  decoder.push(encoded.subarray(0, 5))
  print(`complete: ${decoder.hasValue()}`)
  decoder.push(new Uint8Array([...encoded.subarray(5), 1, 2, 3]))
  print(`complete: ${decoder.hasValue()}, name: ${decoder.read(person).name}, left: ${decoder.buffered}`)
}
