// limit: 300 s
// beside others
/** The web UI as a file manager and as an admin console, at desktop and phone size. */
import type { Client } from '@cairn/client'
import { BACKUP_REPORT, encodeBackupReport } from '@cairn/core'
import type { Page } from 'playwright-core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { answer, inBrowser, review, SCREENS, withServedNode } from './support/web-ui.ts'

const test = suite('web console')
/** The size of the large bucket. CAIRN_OBJECTS=100000 takes a minute more. */
const OBJECTS = Number(process.env.CAIRN_OBJECTS ?? 2_000)

const keysOf = async (client: Client, name: string) =>
  (await client.bucket(name).list()).map(({ key }) => key)
const link = (page: Page, name: string) => page.getByRole('link', { name, exact: true })

for (const [screen, size] of Object.entries(SCREENS)) {
  test(`${screen}: files are renamed, moved, restored and shared, and a link is revoked`, () =>
    withServedNode(async (client) => {
      const files = ['a.txt', 'b.txt', 'old/c.txt', 'old/deep/d.txt'].map((path) => ({ path, content: path }))
      const { cid } = await client.putDir(files, { ref: { name: 'docs' } })
      await client.pins.add(cid, { name: 'docs@2024-05-01T030000' })
      await inBrowser(await client.page(), async ({ page }) => {
        await page.setViewportSize(size)
        await link(page, 'docs').click()
        await page.getByLabel('Select a.txt').check()
        await answer(page, 'Rename', 'b.txt')
        await page.getByText('"b.txt" exists already.').waitFor()
        await answer(page, 'Rename', '<b>ä & z.txt')
        await link(page, '<b>ä & z.txt').waitFor()
        await page.getByLabel('Select old').check()
        await answer(page, 'Move', '/old/deep')
        await page.getByText('"old" cannot be moved into itself.').waitFor()
        await page.getByLabel('Select b.txt').check()
        await review(page, `${screen}-folder`)
        await answer(page, 'Move', ' /archive//2024/ ')
        await link(page, 'old/').waitFor({ state: 'detached' })
        await link(page, 'b.txt').waitFor({ state: 'detached' })
        const moved = ['b.txt', 'old/c.txt', 'old/deep/d.txt'].map((path) => `archive/2024/${path}`)
        assert.equal(await keysOf(client, 'docs'), ['<b>ä & z.txt', ...moved])
        assert.is(await (await client.get('docs/archive/2024/old/c.txt')).text(), 'old/c.txt')

        await page.getByLabel('Select archive').check()
        await answer(page, 'Delete 1 selected', true)
        await link(page, 'archive/').waitFor({ state: 'detached' })
        await page.getByText('3 files · 28 B').waitFor()
        await review(page, `${screen}-trash`)
        await page.getByLabel('Restore: Deleted archive/').click()
        await page.getByText('Restored 3 files.').waitFor()
        await page.getByLabel('Restore: Moved old/').click()
        await page.getByLabel('Restore: Moved old/').waitFor({ state: 'detached' })
        await link(page, 'old/').waitFor()
        assert.equal(await keysOf(client, 'docs'), ['<b>ä & z.txt', 'b.txt', 'old/c.txt', 'old/deep/d.txt'])
        await link(page, 'Cairn').click()
        await page.locator('.names tr', { hasText: /^docs33 B.*(just now|ago)$/ }).waitFor()
        await page.getByText(/^Trash: /).click()
        await review(page, `${screen}-files`)
        await answer(page, 'Purge: Moved a.txt', true)
        await page.getByText('Trash: empty').waitFor()
        await link(page, 'docs').click()

        await page.getByText('Earlier states', { exact: true }).click()
        await review(page, `${screen}-versions`)
        const restore = `Restore ${await page.locator('.versions a').last().textContent()}`
        assert.match(await answer(page, restore, false), 'Later changes are undone')
        assert.is((await keysOf(client, 'docs'))[0], '<b>ä & z.txt')
        await answer(page, restore, true)
        await link(page, 'a.txt').click()
        assert.is(`${(await client.refs.get('docs')).root}`, `${cid}`)

        await page.getByRole('heading', { name: 'a.txt' }).waitFor()
        await page.getByLabel('Link lifetime').selectOption('1 hour')
        await page.getByText('Copy link').click()
        await page.getByText('Valid for 1 hour').waitFor()
        await link(page, 'Admin').click()
        const url = new URL((await link(page, 'docs/a.txt').getAttribute('href')) ?? '', page.url())
        assert.is(await (await fetch(url)).text(), 'a.txt')
        await page.getByText(/last success .* 1 state/).waitFor()
        await answer(page, 'Revoke docs/a.txt', true)
        await link(page, 'docs/a.txt').waitFor({ state: 'detached' })
        assert.is((await fetch(url)).status, 404)

        const report = encodeBackupReport(cid, { atMs: Date.now(), unread: 2, hidden: 3, allowShrink: false })
        await client.refs.set('docs', cid, { metadata: { [BACKUP_REPORT]: report } })
        await page.getByText('3 hidden entries left out').waitFor()
        await page.getByText('Incomplete: 2 entries could not be read', { exact: true }).waitFor()
        await page.getByText('The backup docs is incomplete').waitFor()
        await review(page, `${screen}-incomplete-backup`)

        await page.goto(url.href)
        await page.getByText(/^This link has expired, was revoked/).waitFor()
      })
    }))

  test(`${screen}: the owner configures a bucket, and creates and revokes credentials`, () =>
    withServedNode(async (client, node) => {
      await inBrowser(await client.page(), async ({ page }) => {
        await page.setViewportSize(size)
        await link(page, 'Admin').click()
        await page.getByLabel('Bucket name').fill('photos')
        await page.getByText('New bucket').click()
        const summary = page.locator('.bucket summary')
        const shows = (text: string) => summary.filter({ hasText: text }).waitFor()
        await shows('0 objects')
        await client.bucket('photos').put('a', 'four')
        await page.reload()
        await shows('4 B in 1 object')
        await summary.click()
        await page.getByLabel('Quota, GB').fill('1.5')
        await page.getByText('Set quota').click()
        await shows('quota 1.5 GB')
        assert.match(await answer(page, 'Make public', true), 'without a key')
        await shows('public')
        await answer(page, 'Enable versioning', true)
        await shows('versioning enabled')
        await page.getByLabel('CORS origin').fill('https://example.org/')
        await page.getByText('Allow origin').click()
        await shows('CORS')
        await page.getByLabel('Under the prefix').fill('tmp/')
        await page.getByLabel('After days').fill('7')
        assert.match(
          await answer(page, 'Add lifecycle rule', true),
          'Delete objects after 7 days under "tmp/"'
        )
        await shows('1 lifecycle rule')
        const { quota, versioning, cors, lifecycle } = await (
          await node.buckets.snapshot('photos')
        ).settings()
        assert.equal(
          [quota, versioning, cors?.[0]?.origins, lifecycle?.[0]?.expireDays],
          [{ bytes: 1.5e9 }, 'enabled', ['https://example.org'], 7]
        )

        await page.getByText('New token').click()
        await page.getByRole('button', { name: /^Revoke Token/ }).waitFor()
        await page.getByLabel('Buckets of the key').fill('photos')
        await page.getByLabel('The key may').selectOption('read and add')
        await page.getByText('New S3 key').click()
        await page.getByText('read and add to photos').waitFor()
        assert.match(await page.getByLabel('Secret').inputValue(), 'AWS_SECRET_ACCESS_KEY=')
        await page.getByRole('img', { name: /^Disk usage/ }).waitFor()
        await page.getByRole('progressbar', { name: /^Disk of/ }).waitFor()
        await review(page, `${screen}-admin`)
        await answer(page, 'Revoke S3 key', true)
        await page.getByText('read and add to photos').waitFor({ state: 'detached' })
        assert.equal(await client.s3Keys.list(), [])
      })
    }))
}

test('a large bucket is listed by pages and searched by prefix, without reading all of it', () =>
  withServedNode(async (client, node) => {
    const keyAt = (index: number): string => `file-${`${index}`.padStart(6, '0')}`
    await client.bucket('large').put(keyAt(0), 'x')
    const object = await node.buckets.get('large', keyAt(0))
    for (let at = 0; at < OBJECTS; at += 1_000) {
      const changes = Array.from({ length: 1_000 }, (_, i) => ({ key: keyAt(at + i), object }))
      await node.buckets.change('large', changes)
    }
    await inBrowser(await client.page(), async ({ page, requests }) => {
      await link(page, 'large').click()
      await link(page, keyAt(499)).waitFor()
      assert.is(await page.locator('.entries a[href*=file-]').count(), 500)
      await page.getByText('Show more').click()
      await link(page, keyAt(999)).waitFor()
      await page.getByLabel('Search by the start of the name').fill(keyAt(OBJECTS - 1))
      await link(page, keyAt(OBJECTS - 1)).waitFor()
      const reads = requests.filter((url) => url.includes('/v1/blocks')).length
      assert.ok(reads > 0 && reads < 400, `${reads} block requests`)
    })
  }))

test.run()
