// limit: 300 s
// beside others
/** Links and entries of the trash stay with their items, and the trash says what it has done. */
import type { Client } from '@cairn/client'
import type { Page } from 'playwright-core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  button,
  choose,
  dialog,
  finish,
  gone,
  goTo,
  inBrowser,
  link,
  review,
  withServedNode
} from '../support/web-ui.ts'

const box = (page: Page, title: string) => page.getByLabel(`Revoke the link to "${title}"`)
const entry = (page: Page, text: string) => dialog(page, 'Deleted items').locator('li', { hasText: text })
const textAt = async (client: Client, path: string) => await (await client.get(path)).text()

async function rename(page: Page, from: string, to: string): Promise<void> {
  await choose(page, 'Rename', from)
  await page.getByLabel('Name', { exact: true }).fill(to)
  await finish(page, 'Rename', 'Rename')
}

async function removeWithUntitledLinks(page: Page, client: Client): Promise<void> {
  const { cid } = await client.put('a plan', { ref: 'plan.txt' })
  await client.put('a note', { ref: 'note.txt' })
  await client.link(cid)
  await client.link('note.txt')
  await client.link('plan.txt', { title: 'For Ann' })
  await choose(page, 'Remove', 'plan.txt')
  assert.equal([await box(page, `${cid}`).isChecked(), await box(page, 'For Ann').isChecked()], [true, false])
  assert.is(await box(page, 'note.txt').count(), 0)
  await review(page, 'remove-links')
  await finish(page, 'Remove', 'Remove')
  await page.getByText('Removed "plan.txt". Access lists 1 link that may still share it.').waitFor()
  assert.equal((await client.pins.list()).map(({ name }) => name).sort(), [
    'link to For Ann',
    'link to note.txt'
  ])
}

async function moveBackWithLink(page: Page, client: Client): Promise<void> {
  await client.link('docs/trip/map')
  await link(page, 'docs').click()
  await rename(page, 'trip', 'journey')
  await choose(page, 'Deleted items')
  await button(page, 'Move back').click()
  await page.getByText('Restored 1 file.').waitFor()
  await finish(page, 'Deleted items')
  await choose(page, 'Delete', 'trip')
  assert.ok(await box(page, 'docs/trip/map').isChecked())
  await finish(page, 'Delete', 'Delete')
}

async function restoreAfterRename(page: Page, client: Client): Promise<void> {
  await goTo(page, 'Files')
  await rename(page, 'docs', 'papers')
  const row = page.getByRole('row').filter({ has: link(page, 'papers') })
  await row.getByText('5 B', { exact: true }).waitFor()
  assert.match(`${await row.textContent()}`, /\d:\d\d/)
  await choose(page, 'Deleted items')
  await button(entry(page, 'Deleted trip/'), 'Restore').click()
  await page.getByText('Restored 1 file.').waitFor()
  assert.is(await textAt(client, 'papers/trip/map'), 'a map')
  await finish(page, 'Deleted items')
}

async function restoreCopy(page: Page, client: Client): Promise<void> {
  await client.trash.delete('papers', ['letter'])
  await client.bucket('papers').put('letter', 'second')
  await choose(page, 'Deleted items')
  await button(entry(page, 'Deleted letter'), 'Restore').click()
  await dialog(page, /^Restore a copy/)
    .getByText(/^1 file not restored/)
    .waitFor()
  await finish(page, /^Restore a copy/, 'Restore a copy')
  await page.getByText(/^"restored-\w+" has a copy of 1 file\.$/).waitFor()
  await page.keyboard.press('Escape')
  await gone(dialog(page, 'Deleted items'))

  await client.trash.remove({ names: [await client.refs.get('papers', { latest: true })], pins: [] })
  await choose(page, 'Deleted items')
  assert.not.match(`${await entry(page, 'Removed papers').textContent()}`, '0 B')
}

test('a removal names every link that may share the item, and the trash follows a rename', () =>
  withServedNode(async ({ client, signIn }) => {
    const files = [
      { path: 'letter', content: 'first' },
      { path: 'trip/map', content: 'a map' }
    ]
    await client.putDir(files, { ref: 'docs' })
    await inBrowser(await signIn(), async ({ page }) => {
      await removeWithUntitledLinks(page, client)
      await moveBackWithLink(page, client)
      await restoreAfterRename(page, client)
      await restoreCopy(page, client)
    })
  }))

test.run()
