// limit: 400 s
// beside others
/** Thumbnails in the web UI and behind links, and encrypted content, which only the browser reads. */
import { createClient, parseLink, phraseOf } from '@cairn/client'
import { linkText } from '@cairn/client/internal'
import { serveLinks } from '@cairn/gateway'
import type { Page } from 'playwright-core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  button,
  choose,
  finish,
  gone,
  goTo,
  heading,
  inBrowser,
  link,
  remote,
  review,
  saved,
  withServedNode
} from '../support/web-ui.ts'

const test = suite('photos')
const SECRET = new Uint8Array(32).fill(7)
/** Long enough for several compressed chunks. */
const RAINED = 'it rained. '.repeat(200_000)
const PHOTOS = 4
/** An EXIF segment with orientation 6: the camera was upright, so the stored left edge is the top. */
const UPRIGHT = Buffer.from('ffe100224578696600004d4d002a00000008000101120003000000010006000000000000', 'hex')

/** A noisy image of over a megabyte, red on its left and blue on its right, encoded by the browser. */
async function image(page: Page, type: string): Promise<Buffer> {
  const url = await page.evaluate((format) => {
    const canvas = Object.assign(document.createElement('canvas'), { width: 1_200, height: 900 })
    const pixels = new ImageData(canvas.width, canvas.height)
    for (let at = 0; at < pixels.data.length; at += 4) {
      const red = (at / 4) % canvas.width < canvas.width / 2 ? 220 : 30
      pixels.data.set([red, 160 * Math.random(), 250 - red, 255], at)
    }
    canvas.getContext('2d')?.putImageData(pixels, 0, 0)
    return canvas.toDataURL(format, 0.99)
  }, type)
  return Buffer.from(url.split(',')[1] as string, 'base64')
}

async function album(page: Page) {
  const upright = (jpeg: Buffer) => Buffer.concat([jpeg.subarray(0, 2), UPRIGHT, jpeg.subarray(2)])
  return [
    { path: '1 upright.jpg', content: upright(await image(page, 'image/jpeg')) },
    { path: '2 sea & sky.jpg', content: await image(page, 'image/jpeg') },
    { path: '3.png', content: await image(page, 'image/png') },
    { path: '4.webp', content: await image(page, 'image/webp') },
    { path: 'damaged.jpg', content: 'no image' },
    { path: '2024/<b>notes.txt', content: RAINED }
  ]
}

/** Waits for all thumbnails, and checks that they show the photos the right way up. */
async function expectThumbnails(page: Page): Promise<void> {
  await page
    .locator('.tiles img')
    .nth(PHOTOS - 1)
    .waitFor()
  const topRight = await page.locator('.tiles img').evaluateAll((images: HTMLImageElement[]) =>
    Promise.all(
      images.map(async (thumbnail) => {
        await thumbnail.decode()
        const pen = new OffscreenCanvas(4, 4).getContext('2d') as OffscreenCanvasRenderingContext2D
        pen.drawImage(thumbnail, 0, 0, 4, 4)
        const [red = 0] = pen.getImageData(3, 0, 1, 1).data
        return `${thumbnail.naturalWidth} ${red > 128 ? 'red' : 'blue'}`
      })
    )
  )
  assert.equal(topRight, ['320 red', '320 blue', '320 blue', '320 blue'])
}

/** Counts the bytes received from now on. The function asserts that no original was among them. */
async function watchTraffic(page: Page): Promise<() => void> {
  const session = await page.context().newCDPSession(page)
  let bytes = 0
  session.on('Network.dataReceived', ({ dataLength }) => {
    bytes += dataLength
  })
  await session.send('Network.enable')
  return () => assert.ok(bytes > 0 && bytes < 300_000, `${bytes} bytes`)
}

async function unlock(page: Page, key: Uint8Array): Promise<void> {
  await button(page, 'Unlock').click()
  await page.getByLabel('Recovery phrase').fill(phraseOf(key))
  await finish(page, 'Unlock', 'Unlock')
}

test('a phone loads only thumbnails of a folder of photos, also through a link', () =>
  withServedNode(async ({ client, signIn }) => {
    const flow = async (page: Page): Promise<void> => {
      await client.putDir(await album(page), { ref: { name: 'album' } })
      await page.reload()
      await link(page, 'album').waitFor()
      const expectNoOriginals = await watchTraffic(page)
      await link(page, 'album').click()
      await expectThumbnails(page)
      expectNoOriginals()
      await review(page, 'grid')
      await link(page, '1 upright.jpg').click()
      await link(page, 'Next').click()
      await heading(page, '2 sea & sky.jpg').waitFor()
      await page.waitForFunction(
        () => document.querySelector<HTMLImageElement>('.stage img')?.naturalWidth === 1_200
      )
      await link(page, 'Previous').waitFor()
      await review(page, 'viewer')
      await page.keyboard.press('ArrowRight')
      await heading(page, '3.png').waitFor()

      await page.goto(remote((await client.link('album')).url))
      await expectThumbnails(page)
      assert.is(await button(page, 'Make previews').count(), 0)
    }
    await inBrowser(await signIn(), ({ page }) => flow(page), 'phone')
  }))

test('encrypted photos get thumbnails in one browser, which the node passes on but cannot read', () =>
  withServedNode(async ({ node, url, signIn }) => {
    const client = createClient({ url, token: node.token, secrets: [SECRET], encrypt: true })
    const first = async (page: Page): Promise<void> => {
      await client.putDir(await album(page), { ref: { name: 'diary' }, chunker: 'cdc' })
      const { cid } = await client.putDir([{ path: 'a', content: 'a' }], { ref: { name: 'laptop' } })
      await client.pins.add(cid, { name: 'laptop@2024-05-01T030000' })
      await page.reload()
      const sent: string[] = []
      page.on('request', (request) => sent.push(`${request.url()} ${request.postData()}`))
      await page.getByText(/^From .*: 2 items, /).waitFor()
      await review(page, 'locked-list')
      const { owner, hiddenAs = '' } = await client.refs.get('diary')
      const openLocked = () =>
        page.evaluate(`location.hash = '#/name/${owner}/${encodeURIComponent(hiddenAs)}'`)
      await openLocked()
      await choose(page, 'Remove')
      await page.getByLabel('Remove it anyway').check()
      await review(page, 'remove-locked')
      await finish(page, 'Remove', 'Remove')
      await page.getByText(/^From .*: 1 item, /).waitFor()
      await choose(page, 'Deleted items')
      await button(page, 'Restore').click()
      await page.getByText('Restored.').waitFor()
      await finish(page, 'Deleted items')
      await openLocked()
      await page.getByText('This is encrypted').waitFor()
      await unlock(page, new Uint8Array(32).fill(8))
      await page.getByText('That phrase does not open this').waitFor()
      await review(page, 'locked')
      assert.not.ok(sent.join().includes('zstd.js'), 'the decoder loads with the first compressed folder')
      const expectNoOriginals = await watchTraffic(page)
      await unlock(page, SECRET)
      await heading(page, 'diary').waitFor()
      await button(page, 'Make previews').waitFor()
      expectNoOriginals()
      await review(page, 'consent')
      await button(page, 'Make previews').click()
      await expectThumbnails(page)
      assert.is(await button(page, 'Upload').count(), 0, 'it would upload in the clear')
      await choose(page, 'Share', '2024')
      await button(page, 'Create link').click()
      const shared = parseLink(await page.getByRole('textbox', { name: 'Link' }).inputValue())
      await review(page, 'share-encrypted')
      assert.ok(shared)
      assert.equal([shared.server, shared.path], [remote(url), ['2024']])
      const recipient = createClient({ url, token: node.token, secrets: [shared.secret] })
      assert.is(await (await recipient.get(`${shared.cid}/<b>notes.txt`)).text(), RAINED)
      await finish(page, 'Share')
      await link(page, '2024').click()
      const download = () => choose(page, 'Download', '<b>notes.txt')
      assert.equal(await saved(page, download), ['_b_notes.txt', RAINED])
      assert.ok(sent.join().includes('/page/zstd.js'))

      await goTo(page, 'Files')
      await link(page, 'diary').waitFor()
      assert.equal(await page.locator('a.name').allTextContents(), ['diary'])
      await goTo(page, 'Backups')
      await link(page, 'laptop').waitFor()
      assert.equal(await page.locator('a.name').allTextContents(), ['laptop'])
      await goTo(page, 'Access')
      const share = page.getByRole('listitem').filter({ hasText: 'diary/2024' })
      await button(share, 'Revoke').click()
      await finish(page, 'Revoke', 'Revoke')
      await gone(share)
      // Each JPEG begins with /9j/ in base64.
      for (const secret of [phraseOf(SECRET).slice(0, 12), '/9j/', 'upright', 'notes.txt', '/v1/thumbnails'])
        assert.not.ok(sent.join().includes(secret), secret)
    }
    const second = async (page: Page): Promise<void> => {
      await unlock(page, SECRET)
      const expectNoOriginals = await watchTraffic(page)
      await link(page, 'diary').click()
      await expectThumbnails(page)
      expectNoOriginals()
    }
    for (const flow of [first, second]) await inBrowser(await signIn(), ({ page }) => flow(page), 'phone')
  }))

test('a link to encrypted content opens a folder or a file in a fresh browser, until it expires', () =>
  withServedNode(async ({ node, url }) => {
    const files = await serveLinks(node, { host: '127.0.0.1', port: 0 })
    const client = createClient({ url, token: node.token, secrets: [SECRET], encrypt: true })
    const linkTo = async (path: string, lifetimeMs = 3_600_000): Promise<string> => {
      const { cid, secret } = await client.share(path, { lifetimeMs })
      return linkText({ server: files.url, cid: `${cid}`, secret, path: path.split('/').slice(-1) })
    }
    try {
      await inBrowser(`${files.url}/open/icon.svg`, async ({ page, requests }) => {
        await page.goto('about:blank')
        await client.putDir(await album(page), { ref: { name: 'album' }, chunker: 'cdc' })
        await page.goto(await linkTo('album'))
        await expectThumbnails(page)
        await review(page, 'encrypted-link')
        const [zipName, zip] = await saved(page, () => button(page, 'Download as zip').click())
        assert.equal(
          [zipName, zip.includes('2024/<b>notes.txt'), zip.includes(RAINED)],
          ['album.zip', true, true]
        )
        await link(page, '2024').click()
        await link(page, '<b>notes.txt').click()
        await page.locator('pre').getByText('it rained').waitFor()
        await page.goto(await linkTo('album/2024/<b>notes.txt'))
        assert.equal(await saved(page, () => button(page, 'Download').click()), ['_b_notes.txt', RAINED])
        assert.not.ok(
          requests.some((one) => /sky\.|notes\./.test(one.split('#')[0] ?? '')),
          'no name is sent'
        )
        await page.goto(await linkTo('album', 1))
        await page.getByText(/^This link has expired/).waitFor()
      })
    } finally {
      await files.close()
    }
  }))

test.run()
