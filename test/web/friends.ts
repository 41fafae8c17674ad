// limit: 600 s
// beside others
/**
 * Backups among friends from the first start to a lost laptop, in Chromium and by keyboard alone. axe
 * checks the views at both sizes. `scripts/friends-pictures.ts` takes the manual's pictures from this test.
 */
import { randomBytes } from 'node:crypto'
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Locator, Page } from 'playwright-core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Computer, requestedWords, withComputers, writeDownPhrase } from '../support/computers.ts'
import {
  button,
  dialog,
  gone,
  heading,
  inBrowser,
  link,
  press,
  region,
  reviewBoth,
  submitByKeyboard,
  type Watched
} from '../support/web-ui.ts'

const FILES = { 'photos/sea.jpg': randomBytes(2_000_000), 'letter.txt': 'first draft', '.settings': 'hidden' }
const LAST_LETTER = 'second draft'

/** Replaces the text of a field, as by pasting. */
async function type(field: Locator, text: string): Promise<void> {
  await press(field, 'ControlOrMeta+A')
  await field.page().keyboard.insertText(text)
}

async function describeComputer(page: Page, name: string, { startsAtLogin = false } = {}): Promise<void> {
  await type(page.getByLabel('Name of this computer'), name)
  await type(page.getByLabel('Space to offer'), '3')
  await page.getByText('you can back up about 1.0 GB').waitFor()
  if (!startsAtLogin) await press(page.getByLabel('Start Cairn when I log in'), 'Space')
}

async function confirmPhrase(page: Page): Promise<string[]> {
  await press(button(page, 'Continue'))
  const words = await writeDownPhrase(page)
  await press(button(page, 'I have written it down'))
  for (const [i, word] of (await requestedWords(page, words)).entries())
    await type(page.getByRole('textbox').nth(i), word)
  return words
}

/** Runs `cairn open` on a new computer, lets `answer` fill in the page, and waits for the Backups page. */
async function setUp(watched: Watched, computer: Computer, answer: () => Promise<void>): Promise<void> {
  const { page, origins } = watched
  const { url, exit } = await computer.firstStart()
  await page.goto(url)
  await answer()
  await heading(page, 'Backups').waitFor()
  await button(page, 'New backup').waitFor() // only with local authority
  origins.push(...[url, page.url()].map((one) => new URL(one).origin))
  assert.is(await exit, 0)
}

const choosePath = (page: Page, name: string) => press(page.getByRole('button', { name }))

/** The page shows the server's web UI. */
async function invite(page: Page, { isReviewed = false } = {}): Promise<string> {
  await goToSection(page, 'Nodes')
  await press(button(page, 'Invite a friend'))
  const message = await page.getByLabel('Send this message').inputValue()
  assert.match(message, /works for one computer, until \d+ \w+ \d{4}/)
  if (isReviewed) await reviewBoth(page, 'invite-friend')
  await page.keyboard.press('Escape')
  await gone(dialog(page, 'Invite a friend'))
  return message
}

async function backUp(page: Page, documents: string): Promise<void> {
  for (const [path, content] of Object.entries(FILES)) {
    await mkdir(dirname(join(documents, path)), { recursive: true })
    await writeFile(join(documents, path), content)
  }
  await press(button(page, 'New backup'))
  await press(button(page, 'Add a folder'))
  await press(button(page, 'Documents'))
  await button(page, 'photos').waitFor()
  await submitByKeyboard(page, 'Choose a folder', 'Choose')
  await page.getByText(/^2\.0 MB to back up/).waitFor()
  await reviewBoth(page, 'first-backup')
  await submitByKeyboard(page, 'New backup', 'Start backup') // the phrase is not asked for again
  await page.getByText(/^Your backup of .* is on two other machines\.$/).waitFor()
}

const backUpNow = (page: Page) => press(button(region(page, 'Documents'), 'Back up now'))

async function backUpWhileAsleep(page: Page, documents: string, wakeOne: () => Promise<void>): Promise<void> {
  const onlyHere = region(page, 'Documents').getByText('It is not on another machine yet.')
  await writeFile(join(documents, 'letter.txt'), LAST_LETTER)
  await backUpNow(page)
  await onlyHere.waitFor()
  await wakeOne()
  await page.getByText(/^Your backup of .* is on one other machine\. A third copy follows when/).waitFor()
  await region(page, 'Documents')
    .getByText(/2 states$/)
    .waitFor()
  assert.is(await onlyHere.count(), 0, 'the card agrees with the verdict')
  assert.is(await page.locator('.tone-bad').count(), 0, 'nothing is red')
  await reviewBoth(page, 'friend-asleep')
}

async function failAndRecover(page: Page, documents: string): Promise<void> {
  const failed = page.locator('.tone-bad', { hasText: /Documents.* has failed/ })
  await rename(documents, `${documents} moved`)
  await backUpNow(page)
  await failed.waitFor()
  await region(page, 'Documents').getByText('The last run failed').waitFor()
  await reviewBoth(page, 'schedule-failing')
  await rename(`${documents} moved`, documents)
  await backUpNow(page)
  await gone(failed)
}

async function restore(page: Page, { folder }: Computer): Promise<void> {
  await press(link(region(page, 'Documents'), 'Restore'))
  await press(button(page, 'Restore all'))
  await type(page.getByRole('textbox', { name: 'Folder' }), folder)
  await submitByKeyboard(page, /^Restore /, 'Restore')
  await button(page, 'Resume the schedule').waitFor()
  await reviewBoth(page, 'restored')
  for (const [path, content] of Object.entries({ ...FILES, 'letter.txt': LAST_LETTER }))
    assert.ok(Buffer.from(content).equals(await readFile(join(folder, 'Documents', path))), path)
  await press(button(page, 'Resume the schedule'))
  await gone(button(page, 'Resume the schedule'))
  await goToSection(page, 'Backups')
  await region(page, 'Documents')
    .getByText(/^Runs every 6 hours/)
    .waitFor()
  await page.getByText(/^Your backup of .* is on /).waitFor()
}

const goToSection = (page: Page, name: string) =>
  press(link(page.getByRole('navigation', { name: 'Sections' }), name))

async function expelLaptop(page: Page): Promise<void> {
  await goToSection(page, 'Nodes')
  await button(page, 'Expel laptop').waitFor()
  await reviewBoth(page, 'lost-machine')
  await press(button(page, 'Expel laptop'))
  await submitByKeyboard(page, 'Expel laptop?', 'Expel')
  await page.getByText(/^Expelled laptop\./).waitFor()
}

async function loseSchedule(page: Page, computer: Computer): Promise<void> {
  const warning = /Your backup "Documents" is no longer scheduled/
  assert.is((await computer.run('backup', 'unschedule', 'Documents')).exit, 0)
  await page.reload()
  await page.locator('.tone-warn', { hasText: warning }).waitFor()
  assert.match((await computer.run('status')).stdout, warning)
}

test('from an invite to a scheduled backup, and to its restore on another computer', () =>
  withComputers((add) =>
    inBrowser('about:blank', async (watched) => {
      const { page } = watched
      const [server, desktop, laptop, successor] = [
        await add('server'),
        await add('desktop'),
        await add('laptop'),
        await add('new-laptop')
      ]
      await setUp(watched, server, async () => {
        await choosePath(page, 'Found a network')
        await describeComputer(page, 'server')
        await confirmPhrase(page)
        await press(button(page, 'Found the network'))
      })
      let serverUrl = page.url()
      const [first, second] = [await invite(page, { isReviewed: true }), await invite(page)]
      const joined = await desktop.run('join', first, '-d', '--name', 'desktop', '--capacity', '3GB')
      assert.is(joined.exit, 0, joined.stderr)

      let words: string[] = []
      await setUp(watched, laptop, async () => {
        await heading(page, 'Back up with friends').waitFor()
        await reviewBoth(page, 'first-start')
        await choosePath(page, 'Join a network')
        await type(page.getByLabel(/^Invite/), first)
        await describeComputer(page, 'laptop', { startsAtLogin: true })
        await reviewBoth(page, 'join')
        words = await confirmPhrase(page)
        await press(button(page, 'Join'))
        await page.getByText('This invite no longer works').waitFor()
        await type(page.getByLabel(/^Invite/), second)
        await press(button(page, 'Join'))
      })
      assert.match(
        await readFile(join(laptop.folder, '.config/systemd/user/cairn.service'), 'utf8'),
        laptop.home
      )

      const documents = join(laptop.folder, 'Documents')
      await backUp(page, documents)
      await desktop.switchOff()
      await server.switchOff()
      await backUpWhileAsleep(page, documents, async () => {
        serverUrl = await server.openFromDesktop()
        watched.origins.push(new URL(serverUrl).origin)
      })
      await failAndRecover(page, documents)

      await page.goto(serverUrl)
      await laptop.switchOff('SIGKILL')
      await rm(laptop.folder, { recursive: true })
      const third = await invite(page)
      await setUp(watched, successor, async () => {
        await choosePath(page, 'Replace a lost computer')
        await type(page.getByLabel(/^Invite/), third)
        await type(page.getByLabel('Recovery phrase'), words.join(' '))
        await describeComputer(page, 'laptop')
        await press(button(page, 'Find my backups'))
        await page.getByText('so this one is called laptop-2.').waitFor()
        // The third voter of the backup's name is asleep.
        await page.getByText('Your key is restored.').waitFor()
        await press(button(page, 'Go to my backups'))
      })
      await restore(page, successor)
      const { stdout } = await server.run('peers')
      assert.equal(stdout.match(/\blaptop\S*/g)?.sort(), ['laptop', 'laptop-2'], stdout)
      await expelLaptop(page)
      await loseSchedule(page, successor)
    })
  ))

test.run()
