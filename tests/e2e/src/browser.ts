import { accessSync, constants } from 'node:fs'
import { delimiter, join } from 'node:path'
import { needs } from '@cluster/testkit'
import { chromium } from 'playwright-core'

const NAMES = ['chromium', 'chromium-browser', 'google-chrome']

const isProgram = (file: string): boolean => {
  try {
    accessSync(file, constants.X_OK)
    return true
  } catch {
    return false
  }
}

/** The path of Chromium, if it is installed. */
export const CHROMIUM = (process.env.PATH ?? '')
  .split(delimiter)
  .flatMap((folder) => NAMES.map((name) => join(folder, name)))
  .find(isProgram)

export const NEEDS_CHROMIUM = needs('Chromium on the PATH', CHROMIUM !== undefined)

/** Launches a browser with an empty profile and no background network traffic. */
export const openBrowser = () => {
  if (CHROMIUM === undefined) throw new Error('there is no Chromium on the PATH')
  return chromium.launch({
    executablePath: CHROMIUM,
    // Chromium's sandbox does not work as root, which CI runs as.
    chromiumSandbox: process.getuid?.() !== 0,
    args: [
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
      '--disable-quic',
      '--no-first-run',
      // Pages and Chromium's own services reach only this machine.
      '--no-proxy-server',
      '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE *.localhost, EXCLUDE 127.*',
    ],
  })
}
