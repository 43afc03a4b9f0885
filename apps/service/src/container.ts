import { existsSync, readFileSync } from 'node:fs'
import { statfs } from 'node:fs/promises'

/** The Linux filesystem type of overlayfs (statfs(2)). In a container, directories outside a volume have this type. */
const OVERLAYFS = 0x794c7630

/** Whether this process runs in a Docker, Podman or Kubernetes container. */
export function isContainer(env: Readonly<Record<string, string | undefined>>): boolean {
  if (existsSync('/.dockerenv') || existsSync('/run/.containerenv') || env.KUBERNETES_SERVICE_HOST !== undefined) {
    return true
  }
  try {
    return /docker|containerd|kubepods|libpod/.test(readFileSync('/proc/1/cgroup', 'utf8'))
  } catch {
    return false
  }
}

/** Whether a directory is deleted together with its container. */
export async function isEphemeral(folder: string): Promise<boolean> {
  try {
    return (await statfs(folder)).type === OVERLAYFS
  } catch {
    return false
  }
}
