// limit: 600 s
// beside others
/** Items of the top level that the random actions lack: backups, encrypted names, pins and buckets. */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Client } from '@cairn/client'
import type { Page } from 'playwright-core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { readRecord } from '../../packages/backup/test/support/internals.ts'
import { ownSecret } from '../../packages/cli/test/support/internals.ts'
import { cairn, clientOf, lastJson, type Node, withNodes } from '../support/nodes.ts'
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
  review,
  saved
} from '../support/web-ui.ts'

async function run({ home }: Node, ...args: string[]) {
  const { exit, stdout, stderr } = await cairn(['--home', home, '--json', ...args])
  assert.is(exit, 0, stdout + stderr)
  return lastJson(stdout)
}

const titles = async (client: Client) => (await client.pins.list()).map(({ name }) => name).sort()

async function rename(page: Page, from: string, to: string): Promise<void> {
  await choose(page, 'Rename', from)
  await page.getByLabel('Name', { exact: true }).fill(to)
  await finish(page, 'Rename', 'Rename')
}

async function removeBackup(page: Page, node: Node, client: Client): Promise<void> {
  await goTo(page, 'Backups')
  const card = region(page, 'letters')
  await card.getByText(/^Last backup/).waitFor()
  await page.getByText('Copies, sharing and removal').click()
  await button(page.locator('table'), 'Actions for letters').click()
  await page.getByRole('menuitem', { name: 'Remove', exact: true }).click()
  assert.ok(await page.getByLabel('Remove 1 state of "letters"').isChecked())
  assert.ok(await page.getByLabel('End the schedule of "letters"').isChecked())
  await review(page, 'remove-backup')
  await finish(page, 'Remove "letters"?', 'Remove')
  await gone(card)
  assert.is(await readRecord(node.home, 'schedule', 'letters'), undefined)
  assert.equal(await titles(client), [])
  await button(page, 'Undo').click()
  await card.getByText(/^Not scheduled.*1 state$/).waitFor()
}

async function renameEncrypted(page: Page, client: Client, plain: Client): Promise<void> {
  await client.put('dear diary', { ref: 'diary.txt', encrypt: true })
  const { cid, url } = await client.link('diary.txt')
  await goTo(page, 'Files')
  await rename(page, 'diary.txt', 'journal.txt')
  assert.equal(await saved(page, () => choose(page, 'Download', 'journal.txt')), [
    'journal.txt',
    'dear diary'
  ])
  assert.not.match(JSON.stringify([await plain.refs.list(), await titles(plain)]), /journal|diary/)
  await choose(page, 'Remove', 'journal.txt')
  await page.getByLabel('Revoke the link to "journal.txt"').uncheck()
  await finish(page, 'Remove', 'Remove')
  await page.getByText('Removed "journal.txt". Still shared by 1 link').waitFor()
  assert.is((await fetch(`${new URL(url).origin}/ipfs/${cid}?link=${cid}&format=raw`)).status, 200)
}

async function moveEmptyFolders(page: Page, plain: Client): Promise<void> {
  await plain.putDir([], { ref: 'shelf' })
  await plain.putDir([], { ref: 'empty' })
  await plain.putDir([{ type: 'directory', path: ['inner'] }], { ref: 'outer' })
  for (const name of ['empty', 'outer']) {
    await choose(page, 'Move', name)
    await button(dialog(page, 'Move'), 'shelf').click()
    await finish(page, 'Move', 'Move here')
  }
  assert.equal(
    (await plain.bucket('shelf').list()).map(({ key }) => key),
    ['empty/', 'outer/inner/']
  )
}

async function movePin(page: Page, plain: Client): Promise<void> {
  await plain.putDir([{ path: 'old', content: 'a file' }], { ref: 'docs' })
  await plain.put('pinned', { title: 'pin.txt' })
  await rename(page, 'pin.txt', 'note.txt')
  await choose(page, 'Move', 'note.txt')
  await button(dialog(page, 'Move'), 'docs').waitFor()
  await review(page, 'move-top-level')
  await button(dialog(page, 'Move'), 'docs').click()
  await finish(page, 'Move', 'Move here')
  await gone(link(page, 'note.txt'))
  assert.is(await (await plain.get('docs/note.txt')).text(), 'pinned')

  await plain.bucket('docs').put('old/hidden.txt', 'as an S3 client may')
  await link(page, 'docs').click()
  await link(page, 'old').nth(1).waitFor()
  await link(page, 'old').first().click()
  await link(page, 'hidden.txt').waitFor()
  await plain.trash.delete('docs', ['old', 'old/'])
  await link(page, 'Back to docs').waitFor()
  await review(page, 'not-found')
}

test('a backup is removed with its states and schedule, and encrypted names and pins are renamed', () =>
  withNodes(async (world) => {
    const node = await world.start('n1', { flags: ['--replicas', '1'] })
    const letters = join(world.folder, 'letters')
    await mkdir(letters)
    await writeFile(join(letters, 'a.txt'), 'a')
    await run(node, 'backup', 'schedule', letters, '--name', 'letters', '--every', '1d', '--encrypt')
    const plain = clientOf([node])
    const client = clientOf([node], { secrets: [(await ownSecret(node.home)).secret] })
    await inBrowser(`${(await run(node, 'open', '--no-browser')).url}`, async ({ page }) => {
      await removeBackup(page, node, client)
      await renameEncrypted(page, client, plain)
      await moveEmptyFolders(page, plain)
      await movePin(page, plain)
      await goTo(page, 'Buckets')
      await button(page, 'New bucket').click()
      await page.getByLabel('Name', { exact: true }).fill('My Bucket')
      await button(page, 'Create').click()
      await page.getByText('S3 does not allow this name.').waitFor()
    })
  })())

test.run()
