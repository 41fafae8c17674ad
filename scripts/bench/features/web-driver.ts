/** An upload and a download in the web UI, each from the click to its end. A folder comes as a zip file. */
import { join } from 'node:path'
import { chromium, type Page } from 'playwright-core'
import { browserHere } from '../../../test/support/browser.ts'
import { button, choose, goTo, link } from '../../../test/support/web-ui.ts'
import { run } from '../daemons.ts'
import { compareWith } from './drivers.ts'
import type { Driver, Trial } from './trial.ts'

const STEP_TIMEOUT_MS = 240_000

/** @param signInUrl returns a new one, which also unlocks if the node encrypts */
export function webDriver(signInUrl: () => Promise<string>, { encrypt }: { encrypt: boolean }): Driver {
  return async (trial) => {
    const executablePath = browserHere()
    if (executablePath === undefined) throw new Error('the rows of the web UI need Chromium')
    const browser = await chromium.launch({ executablePath, downloadsPath: trial.folder })
    try {
      const page = await browser.newPage()
      page.setDefaultTimeout(STEP_TIMEOUT_MS)
      await page.addInitScript(hideBodies)
      const url = await signInUrl()
      // An upload before the unlock would ask for the phrase.
      await Promise.all([page.goto(url), encrypt && page.waitForResponse('**/v1/wrapping-key')])
      await goTo(page, 'Files')
      await upload(page, trial)
        .then(() => download(page, trial))
        .catch(async (cause: unknown) => {
          const shown = await page.locator('.toasts').innerText()
          throw new Error(`the web UI did not finish, and shows: ${shown || 'no notification'}`, { cause })
        })
    } finally {
      await browser.close()
    }
  }
}

/** Playwright copies each request body, at 10 MB/s, unless it is a Blob. That costs the page a fifth more. */
function hideBodies(): void {
  const { fetch } = globalThis
  globalThis.fetch = (input, init) =>
    fetch(
      input,
      init?.body instanceof Uint8Array ? { ...init, body: new Blob([init.body as BlobPart]) } : init
    )
}

async function upload(page: Page, { input, time }: Trial): Promise<void> {
  const [chooser] = await Promise.all([
    page.waitForEvent('filechooser'),
    input.files.size > 1 ? choose(page, 'Upload a folder') : button(page, 'Upload').click()
  ])
  await time('upload', async () => {
    await chooser.setFiles(input.path)
    await link(page, input.name).waitFor()
  })
}

async function download(page: Page, { input, folder, time }: Trial): Promise<void> {
  const isFolder = input.files.size > 1
  const path = await time('download', async () => {
    const [saved] = await Promise.all([
      page.waitForEvent('download'),
      choose(page, isFolder ? 'Download as zip' : 'Download', input.name)
    ])
    return await saved.path()
  })
  const unpacked = join(folder, 'unpacked')
  if (isFolder) await run('unzip', ['-q', path, '-d', unpacked])
  await compareWith(input, isFolder ? unpacked : path)
}
