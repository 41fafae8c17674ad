// limit: 600 s
// beside others
/** The web UI as a file manager and as an admin console, at desktop and phone size. */
import { type Client, createClient, phraseOf } from '@cairn/client'
import { encodeField } from '@cairn/core'
import type { Page } from 'playwright-core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { mockNetwork } from '../support/mock-network.ts'
import {
  button,
  choose,
  dialog,
  finish,
  gone,
  goTo,
  HOST,
  heading,
  inBrowser,
  link,
  pickFile,
  review,
  saved,
  withServedNode
} from '../support/web-ui.ts'

const test = suite('web console')
/** The size of the large bucket. CAIRN_OBJECTS=100000 takes a minute more. */
const OBJECTS = Number(process.env.CAIRN_OBJECTS ?? 2_000)
const DOCS = ['a.txt', 'b.txt', 'old/c.txt', 'old/deep/d.txt']
const SECRET = new Uint8Array(32).fill(7)
const OVERDUE = 'the backup server is overdue: backup NOT saved: /srv/<b>www</b> contains no files'
const SCHEDULES = [
  { name: 'mail', everyMs: 86_400_000, failures: 0, isOverdue: false },
  { name: 'server', everyMs: 3_600_000, failures: 3, isOverdue: true, problems: [OVERDUE] }
]

const keysOf = async (client: Client, name: string) =>
  (await client.bucket(name).list()).map(({ key }) => key)
const putDocs = (client: Client, name = 'docs') =>
  client.putDir(
    DOCS.map((path) => ({ path, content: path })),
    { ref: { name } }
  )
const record = (page: Page, text: string | RegExp) => page.getByRole('listitem').filter({ hasText: text })

/** Whether the first entry is on the screen, above the navigation of a phone. */
async function showsFirstEntry(page: Page): Promise<boolean> {
  const box = await page.locator('tbody tr').first().boundingBox()
  return box !== null && box.y + box.height < (page.viewportSize()?.height ?? 0) - 100
}

async function editFolder(page: Page, client: Client): Promise<void> {
  await choose(page, 'Rename', 'a.txt')
  await page.getByLabel('Name', { exact: true }).fill('b.txt')
  await page.keyboard.press('Enter')
  await dialog(page, 'Rename').getByText('"b.txt" exists already.').waitFor()
  await review(page, 'rename')
  await page.getByLabel('Name', { exact: true }).fill('<b>ä & z.txt')
  await finish(page, 'Rename', 'Rename')
  await link(page, '<b>ä & z.txt').waitFor()

  await choose(page, 'New folder')
  await page.getByLabel('Name', { exact: true }).fill('archive')
  await finish(page, 'New folder', 'Create')
  await link(page, 'archive').waitFor()
  await page.getByLabel('Select old').check()
  await page.getByLabel('Select b.txt').check()
  await review(page, 'selection')
  await button(page, 'Move').click()
  await button(dialog(page, 'Move'), 'archive').waitFor()
  assert.is(await button(dialog(page, 'Move'), 'old').count(), 0, 'a folder cannot be moved into itself')
  await review(page, 'move')
  await button(dialog(page, 'Move'), 'archive').click()
  await button(dialog(page, 'Move'), 'New folder').click()
  await page.getByLabel('Name', { exact: true }).fill('2024')
  await finish(page, 'New folder', 'Create')
  await finish(page, 'Move', 'Move here')
  await gone(link(page, 'old'))
  const moved = DOCS.slice(1).map((path) => `archive/2024/${path}`)
  assert.equal(await keysOf(client, 'docs'), ['<b>ä & z.txt', 'archive/', ...moved])
  await button(page, 'Undo').click()
  await link(page, 'old').waitFor()
  await link(page, 'b.txt').waitFor()

  await client.bucket('docs').put('scrap.txt', 'scrap')
  await client.trash.delete('docs', ['scrap.txt'])
  await choose(page, 'Delete', 'old')
  await finish(page, 'Delete "old"?', 'Delete')
  await gone(link(page, 'old'))
  await choose(page, 'Deleted items')
  await record(page, '2 files · 23 B').waitFor()
  await review(page, 'trash')
  const moves = page.getByRole('region', { name: 'Recent moves' })
  assert.equal(await moves.getByRole('button').allTextContents(), ['Move back'])
  await button(record(page, 'Deleted old/'), 'Restore').click()
  await dialog(page, 'Deleted items').getByText('Restored 2 files.').waitFor()
  await button(record(page, 'Deleted scrap.txt'), 'Purge').click()
  await finish(page, 'Purge', 'Purge')
  await gone(record(page, 'Deleted scrap.txt'))
  await finish(page, 'Deleted items')
}

async function exploreMap(page: Page): Promise<void> {
  const map = page.getByRole('region', { name: 'Map of the network' })
  const node = (text: RegExp) => map.locator('button').filter({ hasText: text })
  const lines = (type: string) => map.locator(`.sites .${type}`)
  await mockNetwork(page, 50)
  await goTo(page, 'Nodes')
  await page.reload()
  await node(/^node-5repair 1\.0 MB\/svia relay-1 · 15 ms · 1\.3 MB\/s$/).waitFor()
  await node(/^node-6direct · 16 ms$/).waitFor() // its rate was never measured
  await node(/^node-4offline since \d+ \w+ 20\d\d, \d\d:\d\d$/).waitFor()
  await node(/^<img src=x onerror=alert\(1\)>\\u\{202e\}/).waitFor()
  await lines('relayed').first().waitFor({ state: 'attached' })
  assert.equal(
    await Promise.all(['direct', 'relayed', 'repair'].map((type) => lines(type).count())),
    [25, 23, 8]
  )
  assert.is(await map.getByRole('list', { name: 'studio' }).locator('li').count(), 8)
  await review(page, 'fifty-nodes')
  await node(/^relay-1/).click()
  await node(/^node-5.*direct · 15 ms/).waitFor()
  await node(/^node-6/).click()
  await map.getByText('node-6 does not report its paths').waitFor()
  await gone(lines('direct').first())
}

for (const screen of ['desktop', 'phone'] as const) {
  test(`${screen}: files are uploaded, renamed, moved, restored and shared, and a link is revoked`, () =>
    withServedNode(async ({ client, signIn }) => {
      await putDocs(client)
      const flow = async (page: Page): Promise<void> => {
        await link(page, 'docs').waitFor()
        assert.is(await page.evaluate(() => isSecureContext), false)
        await page.getByText('One copy only').waitFor()
        assert.ok(await showsFirstEntry(page))
        await review(page, 'files')
        await choose(page, 'Show copies', 'docs')
        await dialog(page, 'Copies of "docs"')
          .getByRole('button', { name: /this node.*all blocks/ })
          .waitFor()
        await finish(page, 'Copies')
        await link(page, 'docs').click()
        await page
          .getByRole('row', { name: /a\.txt.* 5 B/ })
          .getByText(/ 20\d\d, \d\d:\d\d$/)
          .first()
          .waitFor({ state: 'attached' })
        assert.ok(await showsFirstEntry(page))
        if (screen === 'phone') await choose(page, 'Show copies', 'a.txt')
        else await button(page.getByRole('row', { name: /a\.txt/ }), '1 of 1').click()
        await dialog(page, 'Copies of "a.txt"').getByText('5 B in 1 block, on 1 node').waitFor()
        await finish(page, 'Copies')
        await editFolder(page, client)

        await pickFile(page, () => button(page, 'Upload').click(), 'b.txt', 'new')
        await finish(page, 'Overwrite "b.txt"?', 'Overwrite')
        await page.getByRole('row', { name: /b\.txt.* 3 B/ }).waitFor()
        assert.equal(await keysOf(client, 'docs'), ['<b>ä & z.txt', 'archive/', ...DOCS.slice(1)])
        assert.equal(await saved(page, () => choose(page, 'Download', 'b.txt')), ['b.txt', 'new'])

        await choose(page, 'Share', 'old')
        await page.getByLabel('Expires after').selectOption('1 hour')
        await button(page, 'Create link').click()
        await button(page, 'Copy').click()
        await button(page, 'Copied').waitFor()
        await review(page, 'share')
        const url = await dialog(page, 'Share').getByRole('textbox').inputValue()
        const recipient = await page.context().newPage()
        await recipient.goto(url)
        await link(recipient, 'c.txt').waitFor()
        await review(recipient, 'shared-folder')
        const [zipName, zip] = await saved(recipient, () => button(recipient, 'Download as zip').click())
        assert.equal([zipName, zip.includes('old/deep/d.txt')], ['old.zip', true])
        await link(recipient, 'deep').click()
        await link(recipient, 'd.txt').click()
        await recipient.locator('pre').getByText('old/deep/d.txt').waitFor()
        await review(recipient, 'shared-file')

        await page.bringToFront()
        await finish(page, 'Share')
        await goTo(page, 'Access')
        await button(record(page, 'docs/old'), 'Revoke').click()
        await finish(page, 'Revoke', 'Revoke')
        assert.is((await fetch(url.replace(HOST, '127.0.0.1'))).status, 404)
        await recipient.reload()
        await recipient.getByText(/^This link has expired, was revoked/).waitFor()
        await review(recipient, 'dead-link')

        await page.bringToFront()
        await exploreMap(page)
      }
      await inBrowser(await signIn(), ({ page }) => flow(page), screen)
    }))

  test(`${screen}: the owner manages a bucket with its versions, a backup and credentials`, () =>
    withServedNode(
      async ({ client, node, signIn }) => {
        const { cid } = await putDocs(client, 'laptop')
        await client.pins.add(cid, { name: 'laptop@2024-05-01T030000' })
        const { cid: later } = await client.putDir([{ path: 'later.txt', content: 'x' }], {
          ref: { name: 'laptop' }
        })
        const report = encodeField('backupReport', {
          root: `${later}`,
          atMs: Date.now(),
          unread: 2,
          hidden: 3,
          allowShrink: false
        })
        await client.refs.set('laptop', later, { metadata: { backup: report } })
        const flow = async (page: Page): Promise<void> => {
          await page.getByText('A backup needs attention').first().waitFor()
          await goTo(page, 'Buckets')
          await button(page, 'New bucket').click()
          await page.getByLabel('Name', { exact: true }).fill('photos')
          await finish(page, 'New bucket', 'Create')
          await configureBucket(page)
          const { quota, versioning, cors, lifecycle } = await (
            await node.buckets.snapshot('photos')
          ).settings()
          assert.equal(
            [quota, versioning, cors?.[0]?.origins, lifecycle?.[0]?.expireDays],
            [{ bytes: 1.5e9 }, 'enabled', ['https://example.org'], 7]
          )

          const photos = client.bucket('photos')
          await photos.put('a.txt', 'first', { type: 'text/x-first' })
          await photos.put('a.txt', 'the second')
          await photos.put('a.txt.bak', 'another key')
          await photos.put('old/gone.txt', 'deleted')
          await photos.rm('old/gone.txt')
          await page.reload()
          await page.getByRole('row', { name: /photos.* 21 B/ }).waitFor()
          await page.getByText('versioning enabled').waitFor({ state: 'attached' })
          await review(page, 'buckets')
          await link(page, 'photos').click()
          await choose(page, 'Versions', 'a.txt')
          const first = record(page, '5 B · ')
          assert.equal(await saved(page, () => button(first, 'Download').click()), ['a.txt', 'first'])
          assert.is(await dialog(page, 'Versions').getByRole('listitem').count(), 2)
          await review(page, 'versions')
          await button(first, 'Restore').click()
          await dialog(page, 'Versions').getByRole('listitem').nth(2).waitFor()
          assert.is((await node.buckets.get('photos', 'a.txt'))?.type, 'text/x-first')
          await finish(page, 'Versions')
          await choose(page, 'Deleted items')
          await button(record(page, 'old/gone.txt'), 'Restore').click()
          await page.getByText('Nothing to restore').waitFor()
          assert.is(await (await photos.get('old/gone.txt'))?.text(), 'deleted')
          await finish(page, 'Deleted items')

          await goTo(page, 'Backups')
          await page
            .getByText('Incomplete: 2 entries could not be read · 3 hidden entries left out')
            .waitFor()
          assert.equal(await page.locator('a.name').allTextContents(), ['laptop'])
          await record(page, /^mail.*every 24 hours · has not run yet$/).waitFor()
          await record(page, /^serverFailing.*never succeeded · 3 failed runs/).waitFor()
          await review(page, 'backups')
          await choose(page, 'Earlier states', 'laptop')
          const [zipName, zip] = await saved(page, () => button(page, 'Download').last().click())
          assert.equal([zipName, zip.includes('old/deep/d.txt')], ['laptop.zip', true])
          await review(page, 'states')
          assert.is(await button(page, 'Restore').count(), 0, 'it would hide the latest state')
          await finish(page, 'Earlier states')
          await goTo(page, 'Files')
          await page.getByText('No files yet').waitFor() // neither the bucket nor the backup is listed here
          await page.getByText('Your backup "server" has failed.').waitFor()
          assert.not.ok(await page.getByText(OVERDUE).isVisible())
          await page.getByText('Details', { exact: true }).press('Enter')
          await page.getByText(OVERDUE).waitFor()
          await page.getByText('Your backup "laptop" lacks 2 entries').waitFor()
          await review(page, 'failing-backup')

          await manageCredentials(page, client)
        }
        await inBrowser(await signIn(), ({ page }) => flow(page), screen)
      },
      { schedules: async () => SCHEDULES }
    ))
}

test('versions and deleted objects of an encrypted bucket are restored with their metadata', () =>
  withServedNode(
    async ({ node, url, signIn }) => {
      const vault = createClient({ url, token: node.token, secrets: [SECRET] }).bucket('vault')
      await vault.create({ encrypt: true })
      await vault.put('diary.txt', 'first', { type: 'text/x-first' })
      const first = await node.buckets.get('vault', 'diary.txt')
      assert.ok(first)
      const attributes = {
        metadata: { mtime: '1' },
        tags: { a: 'b' },
        headers: { 'cache-control': 'no-cache' }
      }
      await node.buckets.change('vault', [{ key: 'diary.txt', object: { ...first, ...attributes } }])
      const headers = { authorization: `Bearer ${node.token}`, 'content-type': 'application/json' }
      const body = JSON.stringify({ versioning: 'enabled' })
      assert.ok((await fetch(`${url}/v1/buckets/vault/settings`, { method: 'POST', headers, body })).ok)
      await vault.put('diary.txt', 'the second')
      await vault.put('gone.txt', 'deleted')
      await vault.rm('gone.txt')
      await inBrowser(await signIn(), async ({ page }) => {
        const bodies: string[] = []
        page.on('request', (request) => bodies.push(request.postData() ?? ''))
        await goTo(page, 'Buckets')
        await link(page, 'vault').click()
        await button(page, 'Unlock').click()
        await page.getByLabel('Recovery phrase').fill(phraseOf(SECRET))
        await finish(page, 'Unlock', 'Unlock')
        await choose(page, 'Versions', 'diary.txt')
        await button(record(page, '5 B'), 'Restore').click()
        await page.getByText('Restored the version').waitFor()
        await review(page, 'encrypted-versions')
        assert.is(await (await vault.get('diary.txt'))?.text(), 'first')
        const { type, metadata, tags, headers } = (await node.buckets.get('vault', 'diary.txt')) ?? {}
        assert.equal({ type, metadata, tags, headers }, { type: 'text/x-first', ...attributes })
        await finish(page, 'Versions')
        await choose(page, 'Deleted items')
        await button(record(page, 'gone.txt'), 'Restore').click()
        await page.getByText('Restored gone.txt.').waitFor()
        assert.is(await (await vault.get('gone.txt'))?.text(), 'deleted')
        assert.not.match(bodies.join(), /diary|gone\.txt/)
      })
    },
    { secrets: [SECRET] }
  ))

async function configureBucket(page: Page): Promise<void> {
  await choose(page, 'Bucket settings', 'photos')
  await button(page, 'Make public').click()
  await dialog(page, 'Make public?').getByText('without a key').waitFor()
  await finish(page, 'Make public?', 'Make public')
  await button(page, 'Make private').waitFor()
  await button(page, 'Enable versioning').click()
  await finish(page, 'Enable versioning?', 'Enable versioning')
  await button(page, 'Suspend versioning').waitFor()
  await page.getByLabel('Origin').fill('https://example.org/')
  await button(page, 'Allow origin').click()
  await record(page, 'https://example.org may').waitFor()
  await page.getByLabel('Under the prefix').fill('tmp/')
  await page.getByLabel('After days').fill('7')
  await button(page, 'Add rule').click()
  await finish(page, 'Add this rule?', 'Add rule')
  await record(page, 'Delete objects after 7 days under "tmp/"').waitFor()
  await page.getByLabel('Size, GB').fill('1.5')
  await button(page, 'Set quota').click()
  await page.getByText('quota 1.5 GB').waitFor({ state: 'attached' })
  await review(page, 'settings')
  await finish(page, 'Settings')
}

async function manageCredentials(page: Page, client: Client): Promise<void> {
  const { id } = await client.admin.s3Keys.add()
  await goTo(page, 'Access')
  await record(page, id).waitFor()
  await review(page, 'unlabelled-key')
  const lines = await record(page, id)
    .getByText(id, { exact: true })
    .evaluate((element) => element.getClientRects().length)
  assert.is(lines, 1, 'a key id is not broken across lines')
  await client.admin.s3Keys.rm(id)
  await button(page, 'New token').click()
  await page.getByLabel('Label').fill('dashboard')
  await button(page, 'Create').click()
  await page.getByLabel('Secret').waitFor()
  await finish(page, 'New token')
  await button(page, 'New S3 key').click()
  await page.getByLabel('Label').fill('camera')
  await page.getByLabel('Buckets', { exact: true }).fill('photos')
  await page.getByLabel('Permission').selectOption('read and add')
  await page.getByLabel('Expires').selectOption('in 30 days')
  await review(page, 'new-key')
  await button(page, 'Create').click()
  assert.match(await page.getByLabel('Secret').inputValue(), 'AWS_SECRET_ACCESS_KEY=')
  await finish(page, 'New S3 key')
  await record(page, /^camera.*read and add to photos · never used · expires /).waitFor()
  await record(page, /^dashboard.*read/).waitFor()
  await review(page, 'access')
  await button(record(page, 'camera'), 'Rename').click()
  await page.getByLabel('Name', { exact: true }).fill('doorbell')
  await finish(page, 'Label of', 'Save')
  await button(record(page, 'doorbell'), 'Revoke').click()
  await finish(page, 'Revoke', 'Revoke')
  assert.equal(await client.admin.s3Keys.list(), [])
  await button(page, 'Sign out').click()
  await heading(page, 'Sign in to Cairn').waitFor()
  await gone(page.getByText('Revoking the sign-in'))
  await review(page, 'sign-in')
  assert.equal(
    (await client.admin.tokens.list()).map(({ label }) => label),
    ['dashboard'],
    'the sign-in is revoked'
  )
}

test('a folder is created, filled, sorted and edited with the keyboard', () =>
  withServedNode(async ({ client, signIn }) => {
    await inBrowser(await signIn(), async ({ page }) => {
      const press = async (...keys: string[]): Promise<void> => {
        for (const key of keys) await page.keyboard.press(key)
      }
      await button(page, 'Upload').waitFor()
      await button(page, 'More actions').focus()
      await press('Enter')
      await page.getByRole('menuitem').first().waitFor()
      await press('ArrowDown', 'Enter')
      await page.getByLabel('Name', { exact: true }).fill('my docs')
      await press('Enter')
      await gone(dialog(page, 'New folder'))
      await link(page, 'my docs').waitFor()
      await press('ArrowDown', 'Enter')
      await page.getByText('This folder is empty').waitFor()
      for (const [name, text] of Object.entries({ 'a.txt': '1', 'b.txt': '333', 'c.txt': '22' })) {
        await pickFile(page, () => button(page, 'Upload').click(), name, text)
        await link(page, name).waitFor()
      }
      await button(page, 'Size').click()
      await page.locator('[aria-sort=descending]').waitFor()
      assert.equal(await page.locator('a.name').allTextContents(), ['b.txt', 'c.txt', 'a.txt'])
      await press('ArrowDown', 'F2')
      await dialog(page, 'Rename "b.txt"').waitFor()
      await press('z', 'Enter') // replaces the name, but not its extension
      await gone(dialog(page, 'Rename'))
      await link(page, 'z.txt').waitFor()
      await press('ArrowDown', 'ArrowDown', 'Space')
      await page.getByText('1 selected').waitFor()
      await press('ArrowDown', 'Space')
      await page.getByText('2 selected').waitFor()
      await press('Delete')
      await dialog(page, 'Delete 2 items?').waitFor()
      await press('Tab', 'Enter')
      await gone(dialog(page, 'Delete'))
      assert.equal(await keysOf(client, 'my docs'), ['z.txt'])
      await page.getByLabel('Filter by name').waitFor()
      await press('/', 'q')
      await page.getByText('Nothing matches').waitFor()

      await client.put('one file', { ref: { name: 'single', keep: 2 } })
      await goTo(page, 'Files')
      await link(page, 'single').click()
      await button(page, 'Download').waitFor()
      await pickFile(page, () => choose(page, 'Replace contents'), 'other.txt', 'replaced')
      await finish(page, 'Replace everything in "single"?', 'Replace')
      await page.locator('pre').getByText('replaced').waitFor()
      await choose(page, 'Earlier states')
      await button(page, 'Restore').click()
      await finish(page, 'Restore this state?', 'Restore')
      await finish(page, 'Earlier states')
      await page.locator('pre').getByText('one file').waitFor()
      await choose(page, 'Remove')
      await finish(page, 'Remove "single"?', 'Remove')
      await link(page, 'my docs').waitFor()
      await gone(link(page, 'single'))
    })
  }))

test('a large bucket is listed by pages and searched by prefix, without reading all of it', () =>
  withServedNode(async ({ client, node, signIn }) => {
    const keyAt = (index: number): string => `file-${`${index}`.padStart(6, '0')}`
    await client.bucket('large').put(keyAt(0), 'x')
    const object = await node.buckets.get('large', keyAt(0))
    for (let at = 0; at < OBJECTS; at += 1_000) {
      const changes = Array.from({ length: 1_000 }, (_, i) => ({ key: keyAt(at + i), object }))
      await node.buckets.change('large', changes)
    }
    await inBrowser(await signIn(), async ({ page, requests }) => {
      const entry = (index: number) => page.locator(`a[href$="${keyAt(index)}"]`)
      await goTo(page, 'Buckets')
      await link(page, 'large').click()
      await entry(499).waitFor()
      assert.is(await page.locator('a.name').count(), 500)
      await page.getByText('Show more').click()
      await entry(999).waitFor()
      await page.locator('[type=search]').fill(keyAt(OBJECTS - 1))
      await entry(OBJECTS - 1).waitFor()
      const reads = requests.filter((url) => url.includes('/v1/blocks')).length
      assert.ok(reads > 0 && reads < 400, `${reads} block requests`)
    })
  }))

test('many pins are drawn by pages, after the named items, and the filter finds any of them', () =>
  withServedNode(async ({ client, signIn }) => {
    const cids: string[] = []
    for (let at = 0; at < 510; at += 30) {
      const puts = await Promise.all(Array.from({ length: 30 }, (_, i) => client.put(`value ${at + i}`)))
      cids.push(...puts.map(({ cid }) => `${cid}`))
    }
    await client.put('notes', { name: 'zebra.txt' })
    await inBrowser(await signIn(), async ({ page }) => {
      const shown = () => page.locator('a.name').allTextContents()
      await goTo(page, 'Files')
      await page.getByText('Show more').waitFor()
      const first = await shown()
      assert.equal([first.length, first[0]], [500, 'zebra.txt'])
      await page.getByLabel('Select all').check()
      await page.getByText('500 selected').waitFor()
      await page.getByLabel('Clear the selection').click()
      const hidden = cids.find((cid) => !first.includes(cid)) as string
      await page.locator('[type=search]').fill(hidden)
      await page.locator('a.name', { hasText: hidden }).waitFor()
      await page.locator('[type=search]').fill('')
      await page.getByText('Show more').click()
      await gone(page.getByText('Show more'))
      assert.is((await shown()).length, cids.length + 1)
    })
  }))

test.run()
