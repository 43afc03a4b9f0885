import type { Page } from 'playwright-core'

/** An image of one pixel. */
export const PNG = Buffer.from(
  'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==',
  'base64',
)

/** Waits for the image with this description. Throws if the browser cannot load or decode it. */
export const expectImage = (page: Page, name: string): Promise<void> =>
  page.getByRole('img', { name }).evaluate((image) => image.decode())
