import { accessSync, constants } from 'node:fs'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { needs } from '@cluster/testkit'
import { type Browser, chromium } from 'playwright-core'

/** The headless shell is preferred. It has no toolbars to render, so a page costs about half as much CPU. */
const NAMES = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome']
const FOLDERS = (process.env.PATH ?? '').split(delimiter)

const isProgram = (file: string): boolean => {
  try {
    accessSync(file, constants.X_OK)
    return true
  } catch {
    return false
  }
}

/** The path of Chromium, if it is installed. */
export const CHROMIUM = NAMES.flatMap((name) => FOLDERS.map((folder) => join(folder, name))).find(isProgram)

export const NEEDS_CHROMIUM = needs('Chromium on the PATH', CHROMIUM !== undefined)

function launch(executablePath: string | undefined, args: readonly string[]): Promise<Browser> {
  if (CHROMIUM === undefined) throw new Error('there is no Chromium on the PATH')
  return chromium.launch({
    executablePath: executablePath ?? CHROMIUM,
    // Chromium's sandbox does not work as root, which CI runs as.
    chromiumSandbox: process.getuid?.() !== 0,
    args: [
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
      '--disable-quic',
      '--no-first-run',
      '--no-proxy-server',
      ...args,
    ],
  })
}

/** Launches a browser with an empty profile. Pages and Chromium's own services reach only this machine. */
export const openBrowser = (): Promise<Browser> =>
  launch(undefined, ['--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE *.localhost, EXCLUDE 127.*'])

/** Launches a browser on a host of the lab, which has no route out. `enter` is the prefix of its commands. */
export async function openBrowserOn(enter: readonly string[]): Promise<Browser> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'browser-'))
  const script = join(folder.path, 'chromium')
  const words = [...enter, CHROMIUM ?? ''].map((word) => `'${word.replaceAll("'", `'\\''`)}'`)
  await writeFile(script, `#!/bin/sh\nexec ${words.join(' ')} "$@"\n`, { mode: 0o700 })
  return await launch(script, [])
}
