// limit: 400 s
// own network
// beside others
/** Backups and restores of a laptop's folders, with only a browser, and a server behind a slow line. */
import { randomBytes } from 'node:crypto'
import { mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Locator, Page } from 'playwright-core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { readRecord } from '../../packages/backup/test/support/internals.ts'
import { ownSecret } from '../../packages/cli/test/support/internals.ts'
import { eventually, SLOW_POLL_MS } from '../support/eventually.ts'
import { run as execute, inside, limitRate, type Space, spaces, WHY_NO_SPACES } from '../support/netns.ts'
import {
  cairn,
  clientOf,
  lastJson,
  MEET_MS,
  type Node,
  stop,
  type World,
  withNodes
} from '../support/nodes.ts'
import {
  button,
  choose,
  dialog,
  gone,
  heading,
  inBrowser,
  link,
  press,
  region,
  reviewBoth,
  submitByKeyboard
} from '../support/web-ui.ts'

const MARKUP = '<img src=x onerror=alert(1)> $(id).txt'

const run = async ({ home, options }: Node, ...args: string[]) => {
  const { exit, stdout, stderr } = await cairn(['--home', home, '--json', ...args], options)
  assert.is(exit, 0, stdout + stderr)
  return lastJson(stdout)
}
/** 12 MB take half a minute at this rate. */
const SLOW = '3mbit'

function liftLimit(space: Space): void {
  execute('tc', 'qdisc', 'del', 'dev', space.outerDevice, 'root')
  inside(space, 'tc', 'qdisc', 'del', 'dev', space.device, 'root')
}

const row = (page: Page, text: string) => page.getByRole('listitem').filter({ hasText: text })

/** The node names the home folder after the field has got the focus, and just before the user types. */
async function typeOverHomeFolder(page: Page, path: string): Promise<void> {
  const { promise: hasFocus, resolve } = Promise.withResolvers<void>()
  await page.route('**/v1/local/folders', (route) => hasFocus.then(() => route.continue()), { times: 1 })
  await press(button(page, 'Add a folder'))
  const field = page.getByRole('textbox', { name: 'Folder' })
  await field.focus()
  resolve()
  await button(page, 'Parent folder').waitFor()
  await page.keyboard.insertText(path)
  assert.is(await field.inputValue(), path)
}

async function createBackup(page: Page, user: string): Promise<void> {
  await page.getByText('No backups yet').waitFor()
  await press(button(page, 'New backup'))
  await typeOverHomeFolder(page, user)
  await button(page, 'Documents').waitFor()
  await press(button(page, 'Documents'))
  await button(page, 'cache [old]').waitFor()
  await submitByKeyboard(page, 'Choose a folder', 'Choose')
  await page.getByText(/^13\.0 MB to back up, of .* that your quota has left/).waitFor()
  await press(page.getByText('Exclusions'))
  await press(button(page, 'Exclude a folder'))
  await press(button(page, 'cache [old]'))
  await gone(button(page, 'cache [old]'))
  await submitByKeyboard(page, 'Exclude a folder', 'Choose')
  await page.getByText(/^12\.0 MB to back up/).waitFor()
  await page.getByText('The first backup takes about').waitFor()
  await page.getByLabel('Schedule').selectOption('every day')
  await page.getByLabel('Time of day').fill('03:00')
  await reviewBoth(page, 'new-backup')
  await press(button(page, 'Start backup'))

  const phrase = dialog(page, 'Your recovery phrase')
  await phrase.waitFor()
  const words = await phrase.getByRole('listitem').allTextContents()
  await reviewBoth(page, 'phrase')
  for (const last of ['not the word', words.at(-1) ?? '']) {
    await press(button(phrase, 'I have written it down'))
    await phrase.getByLabel('First word').fill(words[0] ?? '')
    await phrase.getByLabel('Last word').fill(last)
    await press(button(phrase, 'Confirm'))
  }
  await gone(dialog(page, 'New backup'))
}

/** The line is slow, so the run lasts until the limit is lifted. */
async function directRun(page: Page, laptop: Node, space: Space): Promise<void> {
  const card = region(page, 'Documents')
  const progress = card.getByText(/ of 12\.\d MB · .*B\/s · about .* left/)
  await progress.waitFor()
  await page.goto(laptop.url)
  await progress.waitFor() // on the front page, after a reload
  await reviewBoth(page, 'backup-running')
  await press(button(card, 'Pause'))
  await gone(card.getByRole('progressbar'))
  assert.is((await readRecord(laptop.home, 'schedule', 'Documents'))?.isPaused, true)
  await press(button(card, 'Resume'))
  await card.getByText('Backing up…').waitFor()
  await press(button(card, 'Cancel'))
  await card.getByText('Nothing has been saved yet.').waitFor()
  await card.getByText('The last run was cancelled.').waitFor()
  assert.is((await readRecord(laptop.home, 'runs', 'Documents'))?.failures, 0)
  liftLimit(space)
  await press(button(card, 'Back up now'))
  await card.getByText(/every day at 03:00 · next: .* · 1 state$/).waitFor()
  await gone(card.getByText('The last run was cancelled.'))
}

async function failAndRecover(page: Page, documents: string): Promise<void> {
  const card = region(page, 'Documents')
  await rename(documents, `${documents} moved`)
  await press(button(card, 'Back up now'))
  await card.getByText(/The last run failed: .*no such file.*choose it again under Edit/).waitFor()
  await reviewBoth(page, 'backup-failed')
  await rename(`${documents} moved`, documents)
  await writeFile(join(documents, 'letters', MARKUP), 'second draft')
  await writeFile(join(documents, 'new.txt'), 'new')
  await choose(page, 'Edit', 'Documents')
  await page.getByLabel('Schedule').selectOption('every 6 hours')
  await submitByKeyboard(page, 'Edit Documents', 'Save and back up')
  await card.getByText(/every 6 hours · next: .* · 2 states$/).waitFor()
}

/** Whoever has the laptop can remove a state, but the server retains it. */
async function bringBack(page: Page, laptop: Node): Promise<void> {
  const client = clientOf([laptop], { secrets: [(await ownSecret(laptop.home)).secret] })
  const lock = await eventually(
    'a state is locked',
    MEET_MS,
    async () => (await client.admin.locks.list())[0],
    SLOW_POLL_MS
  )
  await client.pins.rm(lock.root)
  await page.getByText('still have 1 removed state of Documents').waitFor()
  await press(button(page, 'Bring back'))
  await gone(button(page, 'Bring back'))
  await region(page, 'Documents')
    .getByText(/2 states$/)
    .waitFor()
}

async function refuseTakenName(page: Page, documents: string): Promise<void> {
  await press(button(page, 'New backup'))
  await press(button(page, 'Add a folder'))
  await page.getByRole('textbox', { name: 'Folder' }).fill(documents)
  await button(page, 'letters').waitFor()
  await submitByKeyboard(page, 'Choose a folder', 'Choose')
  const name = dialog(page, 'New backup').getByLabel('Name')
  assert.is(await name.inputValue(), 'Documents 2')
  await name.fill('Documents')
  await press(button(page, 'Start backup'))
  await page.getByText('This machine has a backup named Documents').waitFor()
  await submitByKeyboard(page, 'New backup', 'Cancel')
}

async function resumeSchedule(page: Page): Promise<void> {
  const card = region(page, 'Documents')
  await press(link(page.getByRole('navigation', { name: 'Sections' }), 'Backups'))
  await choose(page, 'Remove the schedule', 'Documents')
  await submitByKeyboard(page, /^Remove the schedule/, 'Remove')
  await button(card, 'Resume the schedule').waitFor()
  await reviewBoth(page, 'backup-unscheduled')
  await press(button(card, 'Resume the schedule'))
  await card.getByText(/every 6 hours · next: /).waitFor()
}

async function restoreVersions(page: Page, documents: string): Promise<void> {
  const letters = join(documents, 'letters')
  await press(link(region(page, 'Documents'), 'Restore'))
  await link(page, 'new.txt').waitFor()
  await reviewBoth(page, 'restore')
  await press(button(page, 'Earlier'))
  await gone(link(page, 'new.txt'))
  await link(page, '.hidden').waitFor()
  assert.is(await link(page, 'cache [old]').count(), 0)
  await page.getByRole('searchbox').fill('ONERROR')
  await page.keyboard.press('Enter')
  await region(page, 'Matches in all dates').getByRole('listitem').nth(1).waitFor()
  await reviewBoth(page, 'restore-search')
  await press(link(page, MARKUP).first())
  await heading(page, 'Versions').waitFor()

  const restoreFirst = async (): Promise<Locator> => {
    await press(button(row(page, '5 B'), 'Restore').last())
    await press(button(dialog(page, /^Restore /), 'Restore'))
    await dialog(page, 'Some files exist already').getByText(join(letters, MARKUP)).waitFor()
    return dialog(page, 'Some files exist already')
  }
  await restoreFirst()
  await reviewBoth(page, 'restore-conflict')
  await submitByKeyboard(page, 'Some files exist already', 'Cancel')
  await submitByKeyboard(page, /^Restore /, 'Cancel')
  assert.equal(await readdir(letters), [MARKUP])
  await press(button(await restoreFirst(), 'Keep both'))
  await page.getByText('Restored 1 file, 5 B.').waitFor()
  assert.is(await readFile(join(letters, MARKUP.replace('.txt', ' (restored).txt')), 'utf8'), 'first')
  assert.is(await readFile(join(letters, MARKUP), 'utf8'), 'second draft')
  await press(button(page, 'Dismiss'))
  await gone(region(page, /^Restore of/))
  await (await restoreFirst()).getByLabel('Replace those that differ').check()
  await press(button(page, 'Replace'))
  await page.getByText('Restored 1 file, 5 B.').waitFor()
  assert.is(await readFile(join(letters, MARKUP), 'utf8'), 'first')
}

/** The line is slow again, so the node can be restarted during the restore. */
async function restoreAll(page: Page, user: string, restartNode: () => Promise<unknown>): Promise<void> {
  await region(page, 'Documents').getByText('Not scheduled on this machine').waitFor()
  await press(link(page, 'Restore'))
  await press(button(page, 'Restore all'))
  await page.getByRole('textbox', { name: 'Folder' }).fill(user)
  await page.getByText('This folder will be created.').waitFor()
  await reviewBoth(page, 'restore-to')
  await submitByKeyboard(page, /^Restore /, 'Restore')
  await page.getByText(/ of 12\.\d MB/).waitFor()
  assert.is(await button(page, 'Resume the schedule').count(), 0)
  await restartNode()
  await page.getByText('The restore was stopped before its end.').waitFor()
  await press(button(page, 'Continue'))
  await page.getByText('This backup used to run every 6 hours.').waitFor()
  await reviewBoth(page, 'restore-done')
  await press(button(page, 'Resume the schedule'))
  await gone(button(page, 'Resume the schedule'))
}

async function play(world: World, space: Space): Promise<void> {
  const [user, newUser] = [join(world.folder, 'user'), join(world.folder, 'new user')]
  const documents = join(user, 'Documents')
  const film = randomBytes(12_000_000)
  const files = {
    'film.mp4': film,
    '.hidden': 'h',
    [`letters/${MARKUP}`]: 'first',
    'cache [old]/x': film.subarray(0, 1e6)
  }
  for (const [path, content] of Object.entries(files)) {
    await mkdir(join(documents, path, '..'), { recursive: true })
    await writeFile(join(documents, path), content)
  }
  const offer = ['--capacity', '1GB']
  const founding = ['--friends', '--replicas', '2', '--listen', `${space.inner}:0`, ...offer]
  const server = await world.start('server', { netns: space.name, flags: founding })
  const invite = `${(await run(server, 'invite')).invite}`
  const listen = ['--listen', `${space.outer}:0`]
  const laptop = await world.start('laptop', { join: invite, flags: [...listen, ...offer] })
  limitRate(space, SLOW)
  const open = async (node: Node) => `${(await run(node, 'open', '--no-browser')).url}`
  await inBrowser(await open(laptop), async ({ page }) => {
    await createBackup(page, user)
    await directRun(page, laptop, space)
    await failAndRecover(page, documents)
    await bringBack(page, laptop)
    await refuseTakenName(page, documents)
    await restoreVersions(page, documents)
    await resumeSchedule(page)
  })
  const { phrase } = await run(laptop, 'key', 'phrase')

  const spare = await world.start('spare', { join: invite, flags: [...listen, '--capacity', '0'] })
  const recovered = await cairn(['--home', spare.home, 'key', 'recover'], { stdin: `${phrase}` })
  assert.is(recovered.exit, 0, recovered.stderr)
  await stop([laptop])
  limitRate(space, SLOW)
  await inBrowser(await open(spare), ({ page }) =>
    restoreAll(page, newUser, async () => {
      await stop([spare])
      liftLimit(space)
      await world.restart(spare)
    })
  )
  assert.ok(film.equals(await readFile(join(newUser, 'Documents', 'film.mp4'))))
  const { paths, everyMs } = (await readRecord(spare.home, 'schedule', 'Documents')) ?? {}
  assert.equal([paths, everyMs], [[join(newUser, 'Documents')], 6 * 3_600_000])
}

test('a browser backs up a folder, restores its versions, and sets up a replacement machine', async () => {
  if (WHY_NO_SPACES !== undefined) return console.log(`SKIPPED: ${WHY_NO_SPACES}`)
  await spaces((space) => withNodes((world) => play(world, space))())
})

test.run()
