// limit: 300 s
// beside others
/** The folders of a backup keep their meaning in the web UI: through Edit, a restore and a move. */
import { existsSync } from 'node:fs'
import { mkdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { backupReportOf } from '@cairn/core'
import type { Page } from 'playwright-core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ownSecret } from '../../packages/cli/test/support/internals.ts'
import { eventually } from '../support/eventually.ts'
import { cairn, clientOf, lastJson, MEET_MS, type Node, withNodes } from '../support/nodes.ts'
import {
  button,
  choose,
  dialog,
  finish,
  gone,
  goTo,
  inBrowser,
  link,
  region,
  reviewBoth
} from '../support/web-ui.ts'

const FILES = [
  'ann/Documents/letter.txt',
  'ann/Documents/cache/x',
  'ann/Pictures/cache/thumbnail',
  'ann/Pictures/private/x',
  'disk/music/song',
  'disk/films/film'
]

async function write(path: string, content = 'first'): Promise<void> {
  await mkdir(dirname(path), { recursive: true })
  await writeFile(path, content)
}

async function pick(page: Page, action: string, folder: string): Promise<void> {
  await button(page, action).click()
  await page.getByRole('textbox', { name: 'Folder', exact: true }).fill(folder)
  await finish(page, /^(Choose|Exclude) a folder/, 'Choose')
}

const card = (page: Page) => region(page, 'Documents')

async function untilStates(page: Page, count: number): Promise<void> {
  await card(page)
    .getByText(new RegExp(`next: .* · ${count} states?$`))
    .waitFor()
}

/** The browser that creates the phrase is unlocked by it. */
async function createPhrase(page: Page): Promise<void> {
  await goTo(page, 'Access')
  await button(page, 'Unlock').click()
  await button(page, 'I have no phrase yet').click()
  const phrase = dialog(page, 'Your recovery phrase')
  await phrase.waitFor()
  const words = await phrase.getByRole('listitem').allTextContents()
  await button(phrase, 'I have written it down').click()
  await phrase.getByLabel('First word').fill(`${words[0]}`)
  await phrase.getByLabel('Last word').fill(`${words.at(-1)}`)
  await finish(page, 'Your recovery phrase', 'Confirm')
  await gone(dialog(page, 'Unlock encrypted files'))
  await button(page, 'Lock').waitFor()
}

async function editFolders(page: Page, user: string): Promise<void> {
  await goTo(page, 'Backups')
  await button(page, 'New backup').click()
  await pick(page, 'Add a folder', join(user, 'Documents'))
  await page.getByText('Exclusions').click()
  await pick(page, 'Exclude a folder', join(user, 'Documents', 'cache'))
  await finish(page, 'New backup', 'Start backup')
  await untilStates(page, 1)

  await choose(page, 'Edit', 'Documents')
  await pick(page, 'Add a folder', join(user, 'Pictures'))
  await page.getByText(/Pictures.films is a link to .*, whose files are not in this backup/).waitFor()
  await pick(page, 'Exclude a folder', join(user, 'Pictures', 'private'))
  await button(page, 'Add a folder').click()
  await page.getByRole('textbox', { name: 'Folder', exact: true }).fill(user)
  const music = page.getByRole('button', { name: /^Music \(link to .*music\)$/ })
  await music.click()
  await finish(page, 'Choose a folder', 'Choose')
  await page.getByText('15 B to back up').waitFor()
  const shown = await page.getByRole('textbox', { name: /^One on each line/ }).inputValue()
  assert.is(shown, `${user}/Documents/cache/\n${user}/Pictures/private/`)
  await reviewBoth(page, 'edit-backup')
  await finish(page, 'Edit Documents', 'Save and back up')
  await untilStates(page, 2)
}

async function restoreAll(page: Page, folder?: string): Promise<void> {
  await button(page, 'Restore all').click()
  if (folder !== undefined) await page.getByRole('textbox', { name: 'Folder' }).fill(folder)
  await button(dialog(page, /^Restore /), 'Restore').click()
}

async function dismiss(page: Page, outcome: string): Promise<void> {
  await page.getByText(outcome).waitFor()
  await button(page, 'Dismiss').click()
  await gone(region(page, /^Restore of/))
}

async function restoreInPlace(page: Page, user: string): Promise<void> {
  const [letter, song] = [join(user, 'Documents', 'letter.txt'), join(user, 'Music', 'song')]
  await rm(letter)
  await link(card(page), 'Restore').click()
  await button(page, 'Earlier').click()
  await link(page, 'letter.txt').waitFor()
  await restoreAll(page)
  await dismiss(page, 'Restored 1 file')
  assert.equal([existsSync(letter), existsSync(join(user, 'letter.txt'))], [true, false])

  await write(song, 'edited')
  await rm(letter)
  await mkdir(letter)
  await button(page, 'Later').click()
  await link(page, 'Music').waitFor()
  await restoreAll(page)
  await dialog(page, 'Some files exist already').getByText(song).waitFor()
  await page.getByLabel('Replace those that differ').check()
  await button(page, 'Replace').click()
  await button(page, 'Choose another folder').waitFor()
  assert.is(await readFile(song, 'utf8'), 'first')
  await rm(letter, { recursive: true })
  await write(letter, 'edited')
  await button(page, 'Continue').click()
  await dismiss(page, 'Restored 3 files')
  assert.is(await readFile(letter, 'utf8'), 'first')
}

async function restoreCopy(page: Page, folder: string): Promise<void> {
  await restoreAll(page, folder)
  await page.getByText('Restored 3 files').waitFor()
}

async function move(page: Page, user: string): Promise<void> {
  await goTo(page, 'Backups')
  await choose(page, 'Remove the schedule', 'Documents')
  await finish(page, /^Remove the schedule/, 'Remove')
  await button(card(page), 'Resume the schedule').waitFor()
  const copy = region(page, /^Restore of/)
  assert.is(await button(copy, 'Resume the schedule').count(), 0, 'the copy would be backed up')
  await dismiss(page, 'Restored 3 files')
  await link(card(page), 'Restore').click()
  await restoreAll(page, user)
  await page.getByText('Restored 3 files').waitFor()
  for (const path of ['Pictures/private/x', 'Documents/cache/x', 'Music/new']) await write(join(user, path))
  await button(page, 'Resume the schedule').click()
  await goTo(page, 'Backups')
  await untilStates(page, 3)
}

/** A real mount needs root, so only the report of the absent disk is made up. */
async function giveUpDisk(page: Page, node: Node): Promise<void> {
  await page.route('**/v1/local/stored', async (route) => {
    const { backups } = await (await route.fetch()).json()
    const absentDisks = ['/mnt/disk']
    await route.fulfill({ json: { backups: [{ ...backups[0], absentDisks }] } })
  })
  await page.reload()
  await page.getByText('no disk is connected at /mnt/disk').waitFor()
  await reviewBoth(page, 'absent-disk')
  await page.unrouteAll({ behavior: 'wait' })
  await button(page, 'The disk is gone for good').click()
  await finish(page, 'Back up without the absent disks?', 'Back up')
  const client = clientOf([node], { secrets: [(await ownSecret(node.home)).secret] })
  const hasRun = async () => backupReportOf(await client.refs.get('Documents'))?.allowShrink || undefined
  await eventually('a run accepts absent disks', MEET_MS, hasRun)
}

test(
  'exclusions, links and earlier states stay with their folders',
  withNodes(async (world) => {
    const user = join(world.folder, 'ann')
    for (const path of FILES) await write(join(world.folder, path))
    await symlink(join(world.folder, 'disk', 'music'), join(user, 'Music'))
    await symlink(join(world.folder, 'disk', 'films'), join(user, 'Pictures', 'films'))
    const node = await world.start('laptop', { flags: ['--replicas', '1'] })
    const run = async (...args: string[]) => (await cairn(['--home', node.home, '--json', ...args])).stdout
    await inBrowser(`${lastJson(await run('open', '--no-browser')).url}`, async ({ page }) => {
      await createPhrase(page)
      await editFolders(page, user)
      await restoreInPlace(page, user)
      await restoreCopy(page, join(world.folder, 'copy'))
      await move(page, join(world.folder, 'new home'))
      const found = await run('backup', 'find', '*')
      assert.match(found, 'Music/new')
      assert.match(found, 'Pictures/cache/thumbnail')
      assert.not.match(found, /\/x"/)
      await giveUpDisk(page, node)
    })
  })
)

test.run()
