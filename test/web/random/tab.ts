/** One tab of the web UI, as a user operates it. */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { Page, Route } from 'playwright-core'
import * as assert from 'uvu/assert'
import { button, choose, dialog, gone, pickFile } from '../../support/web-ui.ts'
import { type Files, nameOf, parentOf, pathsOf, type Question, topOf } from './model.ts'

export type Asked = Question | 'restore a copy' | 'create again'

/** The title of each question. */
const TITLES: Record<Asked, RegExp> = {
  changed: / has changed$/,
  overwrite: /^Overwrite /,
  'keep both': /^Upload as /,
  merge: /^Merge into /,
  replace: /^Replace /,
  'restore a copy': /^Restore a copy /,
  'create again': /^Create the folder /
}

/** The request that commits an upload. */
const COMMIT = /\/v1\/(buckets\/[^/?]+|refs\/[^/]+\/[^/?]+)$/
const POLL_MS = 25

/** Opens a folder, and waits until the tab shows what the model has in it. */
export async function show(page: Page, owner: string, files: Files, folder: string): Promise<void> {
  const hash =
    folder === '' ? '#/files' : `#/name/${owner}/${folder.split('/').map(encodeURIComponent).join('/')}`
  await page.evaluate((next) => location.assign(next), hash)
  const rows = pathsOf(files)
    .filter((path) => parentOf(path) === folder)
    .map((path) => nameOf(path) + (files.has(path) ? ` ${files.get(path)} B` : ''))
  const crumbs = folder === '' ? 'Files' : `Files${folder.replaceAll('/', '')}`
  await page.waitForFunction(
    (expected) => {
      const shown = [...document.querySelectorAll('tbody tr')].map((row) => {
        const [name, size] = ['a.name', 'td.size'].map((part) => row.querySelector(part)?.textContent)
        return row.querySelector('.kind-directory') ? name : `${name} ${size}`
      })
      const isLoaded = document.querySelector('main [aria-busy]') === null
      const isThere = document.querySelector('.crumbs')?.textContent === expected.crumbs
      return isLoaded && isThere && `${shown.sort()}` === `${expected.rows.sort()}`
    },
    { rows, crumbs },
    { polling: POLL_MS }
  )
}

/**
 * Answers questions until the tab would let itself be closed, or until its upload waits on the line. Returns
 * whether it waits.
 */
export async function answerAll(page: Page, answer: (question: Asked) => boolean): Promise<boolean> {
  const patterns = Object.values(TITLES).map(({ source }) => source)
  for (;;) {
    const state = await page.waitForFunction(
      (sources) => {
        const title = [...document.querySelectorAll('dialog[open] > h2')].at(-1)?.textContent ?? ''
        if (sources.some((source) => new RegExp(source).test(title))) return { title }
        const isWaiting = 'isWaiting' in window
        const isIdle = dispatchEvent(new Event('beforeunload', { cancelable: true }))
        return (isWaiting || isIdle) && { isWaiting }
      },
      patterns,
      { polling: POLL_MS }
    )
    const { title, isWaiting = false } = (await state.jsonValue()) as { title?: string; isWaiting?: boolean }
    if (title === undefined) return isWaiting
    const [question] = Object.entries(TITLES).find(([, pattern]) => pattern.test(title)) as [Asked, RegExp]
    const asking = await dialog(page, title).last().elementHandle()
    const choice = await asking?.$(answer(question) ? '[type=submit]' : '.buttons [type=button]')
    await choice?.click()
    await asking?.waitForElementState('hidden')
  }
}

/** Closes the dialog or the notification of an error, which must offer a way on. Returns its text. */
export async function takeError(page: Page): Promise<string | undefined> {
  const [open, failed] = [page.locator('dialog[open]'), page.locator('.toast.failed')]
  if ((await open.count()) > 0) {
    const text = `${await open.locator('.bad[role=status]').textContent()}`
    await button(open, 'Cancel').click()
    await gone(open)
    return text
  }
  if ((await failed.count()) === 0) return undefined
  const text = `${await failed.textContent()}`
  assert.is(await button(failed, 'Try again').count(), 1, text)
  await button(failed, 'Dismiss').click()
  return text
}

/** Picks a file, or a folder with one file. */
export async function pick(page: Page, path: string, size: number): Promise<() => Promise<void>> {
  const content = 'x'.repeat(size)
  if (!path.includes('/')) {
    await pickFile(page, () => button(page, 'Upload').click(), path, content)
    return async () => {}
  }
  const folder = await mkdtemp(join(tmpdir(), 'picked-'))
  await mkdir(dirname(join(folder, path)))
  await writeFile(join(folder, path), content)
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), choose(page, 'Upload a folder')])
  await chooser.setFiles(join(folder, topOf(path)))
  await gone(page.locator('input[type=file]'))
  return () => rm(folder, { recursive: true })
}

/** Stalls the next commit of the tab, as a slow line would. The result ends that. */
export async function stallCommit(page: Page): Promise<(fate: 'continue' | 'abort') => Promise<void>> {
  let stalled: Route | undefined
  const stall = async (route: Route): Promise<void> => {
    if (route.request().method() !== 'POST' || stalled !== undefined) return await route.continue()
    stalled = route
    await page.evaluate(() => Reflect.set(window, 'isWaiting', true))
  }
  await page.route(COMMIT, stall)
  return async (fate) => {
    await page.evaluate(() => Reflect.deleteProperty(window, 'isWaiting'))
    await stalled?.[fate]()
    await page.unroute(COMMIT, stall)
  }
}

/** Reloads a tab that is working. The browser must ask first. */
export async function reloadWhileWorking(page: Page, leaves: boolean): Promise<void> {
  const loaded = leaves && page.waitForEvent('load')
  const [warning] = await Promise.all([
    page.waitForEvent('dialog'),
    page.evaluate(() => void setTimeout(() => location.reload()))
  ])
  assert.is(warning.type(), 'beforeunload')
  await (leaves ? warning.accept() : warning.dismiss())
  await loaded
}

/** Walks the picker of the Move dialog from one folder to another. */
export async function pickFolder(page: Page, from: string, to: string): Promise<void> {
  const picker = page.locator('.picker')
  const [start, end] = [from, to].map((path) => path.split('/').filter(Boolean)) as [string[], string[]]
  let common = 0
  while (common < start.length && start[common] === end[common]) common++
  for (let depth = start.length; depth > common; depth--) await button(picker, 'Parent folder').click()
  for (const name of end.slice(common)) {
    await button(picker.locator('.folders'), name).click()
    await picker.locator('strong').getByText(name).waitFor()
  }
}
