import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { Namespace } from '../lab/namespace.ts'
import { DISK } from './files.ts'

/** The user's machine has mounts of its own, so that none outlives the test. Its external disk is a tmpfs. */
export class Laptop {
  readonly #namespace: Namespace
  readonly #device: string
  readonly #mountPoint: string

  private constructor(namespace: Namespace, device: string, mountPoint: string) {
    this.#namespace = namespace
    this.#device = device
    this.#mountPoint = mountPoint
  }

  static async create(home: string, documents: string, resources: AsyncDisposableStack): Promise<Laptop> {
    const laptop = new Laptop(resources.use(await Namespace.create()), join(home, 'usb'), join(documents, DISK))
    for (const folder of [laptop.#device, laptop.#mountPoint]) await mkdir(folder, { recursive: true })
    await laptop.#namespace.run('mount', '-t', 'tmpfs', 'tmpfs', laptop.#device)
    await laptop.mount()
    return laptop
  }

  /** A command prefix that runs a program with these mounts, in the root directory. */
  get enter(): readonly string[] {
    return ['nsenter', `--mount=/proc/${this.#namespace.pid}/ns/mnt`]
  }

  /** The path by which the test reaches a file of the laptop. */
  pathOf(path: string): string {
    return `/proc/${this.#namespace.pid}/root${path}`
  }

  async mount(): Promise<void> {
    await this.#namespace.run('mount', '--bind', this.#device, this.#mountPoint)
  }

  async unmount(): Promise<void> {
    await this.#namespace.run('umount', this.#mountPoint)
  }
}
