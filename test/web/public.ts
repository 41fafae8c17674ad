// limit: 180 s
// beside others
/** The web UI where it must encrypt: in a public network, and on a node with `encrypt = true`. */
import { createClient, newSeed, phraseOf, refKey } from '@cairn/client'
import { TESTNET_RULES } from '@cairn/core'
import type { Page } from 'playwright-core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  button,
  finish,
  gone,
  goTo,
  inBrowser,
  link,
  pickFile,
  remote,
  review,
  withServedNode
} from '../support/web-ui.ts'

const SECRET = new Uint8Array(32).fill(7)

const storedKeys = (page: Page) => page.evaluate(() => Object.keys(localStorage).sort())

test("an upload asks for the phrase and is encrypted; another owner's name needs its address", () =>
  withServedNode(
    async ({ node: { token }, url, signIn }) => {
      const key = await refKey(newSeed())
      const other = createClient({ url, token, key, encrypt: false })
      await other.putDir([{ path: 'a.txt', content: 'a' }], { ref: { name: 'theirs' } })
      const mine = createClient({ url, token, secrets: [SECRET] })
      await mine.put('first', { ref: { name: 'first' } })
      await inBrowser(await signIn(), async ({ page }) => {
        await goTo(page, 'Files')
        await pickFile(page, () => button(page, 'Upload').click(), 'hello.txt', 'hello')
        await page.getByLabel('Recovery phrase').fill(phraseOf(SECRET))
        await finish(page, 'Unlock to encrypt your upload', 'Unlock')
        await link(page, 'hello.txt').waitFor()
        assert.is((await mine.content.nameState('hello.txt'))?.encrypted, true)
        assert.is(await (await mine.get('hello.txt')).text(), 'hello')
        await page
          .getByRole('row', { name: /hello\.txt/ })
          .getByText('5 B', { exact: true })
          .waitFor()
        assert.is(await link(page, 'theirs').count(), 0)
        await page.evaluate(`location.hash = '#/name/${key.id}/theirs'`)
        await link(page, 'a.txt').waitFor()
        await goTo(page, 'Nodes')
        await page.getByText('This node has a seat').waitFor()
        assert.equal(await storedKeys(page), ['cairn-sign-ins', 'cairn-token'], 'no phrase')
      })
    },
    { create: { open: true, replicas: 1, rules: TESTNET_RULES } }
  ))

test('with the setting, nothing is stored as plaintext unless the user has agreed to that', () =>
  withServedNode(
    async ({ client, node: { token }, url, signIn }) => {
      const mine = createClient({ url, token, secrets: [SECRET] })
      await client.putDir([{ path: 'a.txt', content: 'a' }], { ref: { name: 'plain' } })
      await inBrowser(await signIn(), async ({ page }) => {
        const upload = () => pickFile(page, () => button(page, 'Upload').click(), 'hello.txt', 'hello')
        await page.getByText('Uploads are encrypted in this browser').waitFor()
        await upload()
        await finish(page, 'Unlock to encrypt your upload', 'Cancel')
        await page.getByText('Nothing was stored').waitFor()
        await review(page, 'locked-upload')
        assert.is(await mine.content.nameState('hello.txt'), undefined)

        await upload()
        await page.getByLabel('Recovery phrase').fill(phraseOf(SECRET))
        await page.getByLabel('Stay unlocked').check()
        await finish(page, 'Unlock to encrypt your upload', 'Unlock')
        await link(page, 'hello.txt').waitFor()
        assert.is((await mine.content.nameState('hello.txt'))?.encrypted, true)
        assert.is(await client.content.nameState('hello.txt'), undefined, 'the name is encrypted too')

        await gone(page.locator('.toast.running')) // until then, a reload would ask
        await page.reload()
        await link(page, 'hello.txt').waitFor() // its name is still readable
        await link(page, 'plain').click()
        await page.getByText('Uploads here are not encrypted').waitFor()
        await upload()
        await button(page, 'Upload unencrypted').waitFor()
        await review(page, 'unencrypted-upload')
        assert.is(await client.bucket('plain').info('hello.txt'), undefined)
        await finish(page, 'Upload without encryption?', 'Upload unencrypted')
        await link(page, 'hello.txt').waitFor()

        await goTo(page, 'Buckets')
        await button(page, 'New bucket').click()
        await page.getByRole('dialog').getByRole('textbox').fill('vault')
        await finish(page, 'New bucket', 'Create')
        assert.is((await mine.content.nameState('vault'))?.encrypted, true)

        await goTo(page, 'Access')
        await button(page, 'Lock').click()
        await button(page, 'Unlock').waitFor()
        assert.equal(await storedKeys(page), ['cairn-last-lock', 'cairn-sign-ins', 'cairn-token'])

        const unlocking = remote(await client.admin.page({ secret: SECRET }))
        await page.goto(unlocking.slice(0, -4))
        await page.getByText('too old or too short to unlock').waitFor()
        await page.goto(remote(await client.admin.page({ secret: SECRET })))
        await link(page, 'hello.txt').waitFor()
        await page.reload()
        await link(page, 'hello.txt').waitFor()
        assert.is(new URL(page.url()).hash, '')
        const stored = await page.evaluate(() => Object.values(localStorage).join())
        for (const encoding of ['hex', 'base64url'] as const)
          assert.not.ok((stored + unlocking).includes(Buffer.from(SECRET).toString(encoding)))
      })
    },
    { encrypt: true }
  ))

test.run()
