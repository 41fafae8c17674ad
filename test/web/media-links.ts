// limit: 300 s
// beside others
/** Sound behind links at each server, and encrypted downloads for which the browser has no space. */
import { createClient } from '@cairn/client'
import { serveFiles, serveLinks } from '@cairn/gateway'
import type { Page } from 'playwright-core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { button, inBrowser, remote, review, withServedNode } from '../support/web-ui.ts'

const SECRET = new Uint8Array(32).fill(7)
const SECONDS = 2
/** The header of 32,000 bytes of sound: mono, 16 bits, 8 kHz. */
const WAV_HEADER = '52494646247d000057415645666d74201000000001000100401f0000803e00000200100064617461007d0000'
const SOUND = Buffer.concat([Buffer.from(WAV_HEADER, 'hex'), Buffer.alloc(32_000)])

async function durationAt(page: Page, url: string): Promise<unknown> {
  await page.goto(url)
  const outcome = await page.waitForFunction(() => {
    const player = document.querySelector<HTMLMediaElement>('audio, video')
    return player?.error ? 'it does not play' : player?.duration
  })
  return await outcome.jsonValue()
}

/** As Chromium behaves without space: it creates the blob, and fails its reads. */
function exhaustBlobSpace(): void {
  Blob.prototype.arrayBuffer = () => Promise.reject(new DOMException('no space', 'NotReadableError'))
}

test('links play at each server, and a download that does not fit says so', () =>
  withServedNode(async ({ node, url, client }) => {
    const links = await serveLinks(node, { host: '127.0.0.1', port: 0 })
    const files = await serveFiles(node, { port: 0 })
    try {
      await client.putDir([{ path: 'a.wav', content: SOUND }], { ref: 'plain' })
      const owner = createClient({ url, token: node.token, secrets: [SECRET], encrypt: true })
      await owner.putDir([{ path: 'a.wav', content: SOUND }], { ref: 'private' })
      const plain = new URL((await client.link('plain/a.wav', { server: url })).url).pathname
      const encrypted = (await owner.link('private/a.wav', { server: url })).url

      await inBrowser(encrypted, async ({ page, requests }) => {
        const byName = `${files.url}/name/plain/a.wav`
        const urls = [...[url, links.url, files.url].map((server) => server + plain), byName]
        await page.context().setHTTPCredentials({ username: '', password: node.token })
        for (const one of [...urls, encrypted]) assert.is(await durationAt(page, one), SECONDS, one)

        await page.evaluate(exhaustBlobSpace)
        await page.evaluate(async () => {
          const file = await (await navigator.storage.getDirectory()).getFileHandle('picked', {
            create: true
          })
          Object.assign(window, { file, showSaveFilePicker: async () => file })
        })
        await button(page, 'Download').press('Enter')
        await page.getByText('Downloading failed. This browser window has no space for a.wav.').waitFor()
        await review(page, 'download-too-large')
        await button(page, 'Save to disk').press('Enter')
        await page.getByText('Saved a.wav.').waitFor()
        assert.is(await page.evaluate('file.getFile().then(({ size }) => size)'), SOUND.length)

        await page.goto(remote(encrypted)) // without a secure context there is no picker
        await page.evaluate(exhaustBlobSpace)
        await button(page, 'Download').click()
        await page.getByText(/^Downloading failed\. It is too large .* not private/).waitFor()
        // These servers are the node's too.
        const servers = [links.url, files.url, remote(url)]
        const others = requests.filter((one) => !servers.some((server) => one.startsWith(server)))
        requests.splice(0, requests.length, ...others)
      })
    } finally {
      await Promise.all([links.close(), files.close()])
    }
  }))

test.run()
