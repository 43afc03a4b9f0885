import { execFile } from 'node:child_process'

/**
 * Notifies systemd that the peer is ready, if its unit has `Type=notify`. Node does not support Unix datagram sockets,
 * so this runs `systemd-notify`. The unit therefore needs `NotifyAccess=all`.
 */
export async function notifyReady(env: Readonly<Record<string, string | undefined>>): Promise<void> {
  if (!env.NOTIFY_SOCKET) return
  await new Promise<void>((resolve) => {
    execFile('systemd-notify', ['--ready', `--pid=${process.pid}`], () => resolve())
  })
}
