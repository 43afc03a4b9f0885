import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { SeededRandom } from '@cluster/testkit-base'

/**
 * Flips `perFile` single bits in each file of a directory, one at a time, and yields a description of each flip. Each
 * bit is restored before the next flip; the caller must undo any other changes. Half of the flips hit the start or end
 * of a file, where most formats keep their metadata.
 */
export async function* flips(folder: string, random: SeededRandom, perFile: number): AsyncGenerator<string> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true })
  for (const entry of entries.filter((entry) => entry.isFile())) {
    const path = join(entry.parentPath, entry.name)
    const original = await readFile(path)
    for (let n = 0; n < perFile && original.length > 0; n++) {
      const near = random.int(0, Math.min(original.length - 1, 63))
      const at = random.pick([
        near,
        original.length - 1 - near,
        random.int(0, original.length - 1),
        random.int(0, original.length - 1),
      ])
      const bit = random.int(0, 7)
      const bytes = Buffer.from(original)
      bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << bit), at)
      await writeFile(path, bytes)
      yield `seed ${random.seed}, ${path}, byte ${at} of ${original.length}, bit ${bit}`
      await writeFile(path, original)
    }
  }
}
