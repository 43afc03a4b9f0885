import { join, resolve } from 'node:path'
import { layOut } from './archive.ts'
import { thisPlatform } from './platforms.ts'

/* `node lay-out.ts FOLDER` writes the contents of this platform's archive to FOLDER. */

const [, , folder = 'programs'] = process.argv
await layOut(join(import.meta.dirname, '../..'), resolve(folder), thisPlatform())
