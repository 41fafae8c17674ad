/** Drives the web UI in Chromium. With CAIRN_SCREENSHOTS=DIR, `review` saves what it checks. */
import { join } from 'node:path'
import { type Client, createClient } from '@cairn/client'
import { serveNode } from '@cairn/gateway'
import { type CairnNode, createNode } from '@cairn/node'
import axe from 'axe-core'
import { type Browser, chromium, type Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { browserHere } from './browser.ts'

export const SCREENS = { desktop: { width: 1_200, height: 800 }, phone: { width: 390, height: 844 } }

/** Deadline for an element to appear. Instant on an idle machine. */
const SEEN_MS = 60_000

/** A page with its recorded errors and requests. */
export interface Watched {
  page: Page
  errors: string[]
  requests: string[]
}

/** Opens a URL in a new browser, and asserts that the page contacts only the node. */
export async function inBrowser(url: string, body: (watched: Watched) => Promise<void>): Promise<void> {
  const path = browserHere()
  if (path === undefined) return console.log('SKIPPED: there is no chromium')
  let browser: Browser | undefined
  try {
    browser = await chromium.launch({ executablePath: path })
    const context = await browser.newContext({ acceptDownloads: true })
    context.setDefaultTimeout(SEEN_MS)
    const watched: Watched = { page: await context.newPage(), errors: [], requests: [] }
    context.on('request', (request) => watched.requests.push(request.url()))
    watched.page.on('pageerror', ({ message }) => watched.errors.push(message))
    watched.page.on('console', (output) => {
      if (/Content Security Policy/.test(output.text())) watched.errors.push(output.text())
    })
    watched.page.on('dialog', (dialog) => {
      watched.errors.push(`unexpected dialog: ${dialog.message()}`)
      void dialog.dismiss()
    })
    await watched.page.goto(url)
    await body(watched).catch(async (error: Error) => {
      const shown = await watched.page.locator('body').ariaSnapshot()
      error.message += ['', 'The page showed:', shown, ...watched.errors].join('\n')
      throw error
    })
    assert.equal(watched.errors, [])
    const { origin } = new URL(url)
    const foreign = watched.requests.filter(
      (requested) => !requested.startsWith(origin) && !/^(blob|data):/.test(requested)
    )
    assert.equal(foreign, [], 'requests to other hosts')
  } finally {
    await browser?.close()
  }
}

/** Accessibility violations found by axe. */
export async function violationsOf(page: Page): Promise<string[]> {
  await page.evaluate(`(() => { ${axe.source} })()`)
  const { violations } = (await page.evaluate('axe.run()')) as axe.AxeResults
  return violations.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html}`))
}

/** Asserts that the view is accessible and no wider than the screen. */
export async function review(page: Page, name: string): Promise<void> {
  const { CAIRN_SCREENSHOTS: folder } = process.env
  if (folder !== undefined) await page.screenshot({ path: join(folder, `${name}.png`), fullPage: true })
  assert.equal(await violationsOf(page), [], name)
  assert.ok(
    await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth),
    `${name} is too wide`
  )
}

/** Clicks a button that opens one dialog, answers it, and returns its question. False cancels it. */
export async function answer(page: Page, button: string, reply: string | boolean): Promise<string> {
  page.removeAllListeners('dialog')
  const requested = page.waitForEvent('dialog').then(async (dialog) => {
    await (reply === false ? dialog.dismiss() : dialog.accept(reply === true ? '' : reply))
    return dialog.message()
  })
  await page.getByRole('button', { name: new RegExp(`^${button}`) }).click()
  return await requested
}

export async function withServedNode(use: (client: Client, node: CairnNode) => Promise<void>): Promise<void> {
  const node = await createNode({ home: ':memory:' })
  const { url, close } = await serveNode(node, { onStop: () => {} })
  try {
    await use(createClient({ url, token: node.token }), node)
  } finally {
    await close()
    await node.stop()
  }
}
