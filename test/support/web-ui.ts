/** Drives the web UI in Chromium. With CAIRN_SCREENSHOTS=DIR, `review` saves what it checks. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Client, createClient } from '@cairn/client'
import { type ServeOptions, serveNode } from '@cairn/gateway'
import { type CairnNode, createNode, type NodeOptions } from '@cairn/node'
import axe from 'axe-core'
import { type Browser, chromium, type Locator, type Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { browserHere } from './browser.ts'

/** Each has its own colour scheme, so that the contrast of both is checked. */
export const SCREENS = {
  desktop: { viewport: { width: 1_280, height: 800 }, colorScheme: 'light' },
  phone: { viewport: { width: 390, height: 664 }, colorScheme: 'dark', isMobile: true, hasTouch: true }
} as const

/** The browser resolves this name to the test's server, but grants it no secure context. */
export const HOST = 'cairn.test'
export const remote = (url: string): string => url.replace('127.0.0.1', HOST)

/** Deadline for an element to appear. Instant on an idle machine. */
const SEEN_MS = 60_000

/** A page with its recorded errors and requests. */
export interface Watched {
  page: Page
  errors: string[]
  requests: string[]
  /** The origins that the page may contact. A test adds those that it goes on to. */
  origins: string[]
}

/** Opens a URL in a new browser, and asserts that the page contacts only the node. */
export async function inBrowser(
  url: string,
  body: (watched: Watched) => Promise<void>,
  screen: keyof typeof SCREENS = 'desktop'
): Promise<void> {
  const path = browserHere()
  if (path === undefined) return console.log('SKIPPED: there is no chromium')
  let browser: Browser | undefined
  try {
    browser = await chromium.launch({
      executablePath: path,
      args: [`--host-resolver-rules=MAP ${HOST} 127.0.0.1`, '--no-proxy-server', '--disable-audio-output']
    })
    const context = await browser.newContext({ acceptDownloads: true, ...SCREENS[screen] })
    context.setDefaultTimeout(SEEN_MS)
    const watched: Watched = {
      page: await context.newPage(),
      errors: [],
      requests: [],
      origins: [new URL(url).origin]
    }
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
    const foreign = watched.requests.filter(
      (requested) => !watched.origins.includes(new URL(requested).origin) && !/^(blob|data):/.test(requested)
    )
    assert.equal(foreign, [], 'requests to other hosts')
  } finally {
    await browser?.close()
  }
}

/** Accessibility violations found by axe. */
export async function violationsOf(page: Page): Promise<string[]> {
  if (await page.evaluate("typeof axe === 'undefined'")) await page.evaluate(`(() => { ${axe.source} })()`)
  // All rules run. The option only omits the description of each element that has passed.
  const violations = (await page.evaluate(
    "axe.run({ resultTypes: ['violations'] }).then(({ violations }) => violations)"
  )) as axe.Result[]
  return violations.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html}`))
}

/** Asserts that the view is accessible, no wider than the screen, and advises no command. */
export async function review(page: Page, name: string): Promise<void> {
  await page.locator('h1').first().waitFor({ state: 'attached' }) // a page is empty until its first answer
  const { CAIRN_SCREENSHOTS: folder } = process.env
  const screen = page.viewportSize()?.width === SCREENS.phone.viewport.width ? 'phone' : 'desktop'
  if (folder !== undefined) {
    for (const colorScheme of ['light', 'dark', SCREENS[screen].colorScheme] as const) {
      await page.emulateMedia({ colorScheme })
      await page.screenshot({ path: join(folder, `${screen}-${colorScheme}-${name}.png`) })
    }
  }
  assert.equal(await violationsOf(page), [], name)
  // Closed details count. The fields that hold an invite for another computer do not.
  const text = await page.evaluate(() => {
    const body = document.body.cloneNode(true) as HTMLElement
    for (const field of body.querySelectorAll('textarea')) field.remove()
    return body.textContent
  })
  assert.not.match(`${text}`, /(?<![\w./-])cairn [a-z]+| --[a-z]{2}/, `${name} needs a terminal: ${text}`)
  assert.ok(
    (await page.evaluate(() => document.documentElement.scrollWidth)) <= SCREENS[screen].viewport.width,
    `${name} is too wide`
  )
}

type Scope = Page | Locator
export const link = (scope: Scope, name: string) => scope.getByRole('link', { name, exact: true })
export const button = (scope: Scope, name: string) => scope.getByRole('button', { name, exact: true })
export const heading = (scope: Scope, name: string) => scope.getByRole('heading', { name, exact: true })
export const dialog = (page: Page, name: string | RegExp) => page.getByRole('dialog', { name })
export const region = (page: Page, name: string | RegExp) => page.getByRole('region', { name, exact: true })
export const gone = (locator: Locator) => locator.waitFor({ state: 'detached' })

export function goTo(page: Page, section: string): Promise<void> {
  return link(page.getByRole('navigation', { name: 'Sections' }), section).click()
}

/** Runs an action from the menu of an entry, or else of the page. */
export async function choose(page: Page, action: string, entry?: string): Promise<void> {
  await button(page, entry === undefined ? 'More actions' : `Actions for ${entry}`).click()
  await page.getByRole('menuitem', { name: action, exact: true }).click()
}

/** Clicks a button of a dialog, and waits until the dialog has closed. */
export async function finish(page: Page, title: string | RegExp, action = 'Close'): Promise<void> {
  await button(dialog(page, title), action).click()
  await gone(dialog(page, title))
}

/** Reaches a control with the Tab key, and presses a key on it. */
export async function press(control: Locator, key = 'Enter'): Promise<void> {
  const { keyboard } = control.page()
  for (let tabs = 0; !(await control.evaluate((element) => element === document.activeElement)); tabs++) {
    assert.ok(tabs < 100, `the keyboard does not reach ${control}`)
    await keyboard.press('Tab')
  }
  await keyboard.press(key)
}

export async function submitByKeyboard(page: Page, title: string | RegExp, action: string): Promise<void> {
  await press(button(dialog(page, title), action))
  await gone(dialog(page, title))
}

/** Reviews the view at both sizes, in a browser that was opened as a desktop. */
export async function reviewBoth(page: Page, name: string): Promise<void> {
  for (const { viewport, colorScheme } of [SCREENS.phone, SCREENS.desktop]) {
    await page.setViewportSize(viewport)
    await page.emulateMedia({ colorScheme })
    await review(page, name)
  }
}

export async function pickFile(
  page: Page,
  open: () => Promise<void>,
  name: string,
  content: Buffer | string
) {
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), open()])
  await chooser.setFiles({ name, mimeType: 'application/octet-stream', buffer: Buffer.from(content) })
}

/** The name and the content of the file that a click saves. */
export async function saved(page: Page, click: () => Promise<void>): Promise<[string, string]> {
  const [download] = await Promise.all([page.waitForEvent('download'), click()])
  return [download.suggestedFilename(), await readFile(await download.path(), 'latin1')]
}

export interface Served {
  client: Client
  node: CairnNode
  url: string
  /** A new sign-in address, as another machine would use it. */
  signIn(): Promise<string>
}

/** A node that needs a token even for reads by CID, as it does when it serves other machines. */
export async function withServedNode(
  use: (served: Served) => Promise<void>,
  {
    secrets,
    create,
    ...options
  }: Pick<NodeOptions, 'secrets' | 'create'> & Pick<ServeOptions, 'schedules' | 'encrypt'> = {}
): Promise<void> {
  const node = await createNode({
    home: ':memory:',
    secrets,
    ...(create && { create, local: true, listen: ['/ip4/127.0.0.1/tcp/0'] })
  })
  const { localUrl: url, close } = await serveNode(node, {
    ...options,
    hosts: [HOST],
    freeReads: false,
    onStop: () => {}
  })
  try {
    const client = createClient({ url, token: node.token })
    await use({ client, node, url, signIn: async () => remote(await client.admin.page()) })
  } finally {
    await close()
    await node.stop()
  }
}
