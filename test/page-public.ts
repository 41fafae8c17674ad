// limit: 180 s
// beside others
/** The web UI in a public network. */
import { createClient, newSeed, phraseOf, refKey } from '@cairn/client'
import { TESTNET_RULES } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { button, finish, goTo, inBrowser, link, pickFile, withServedNode } from './support/web-ui.ts'

const SECRET = new Uint8Array(32).fill(7)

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
        assert.is((await mine.nameState('hello.txt'))?.encrypted, true)
        assert.is(await (await mine.get('hello.txt')).text(), 'hello')
        assert.is(await link(page, 'theirs').count(), 0)
        await page.evaluate(`location.hash = '#/name/${key.id}/theirs'`)
        await link(page, 'a.txt').waitFor()
        await goTo(page, 'Nodes')
        await page.getByText('This node has a seat').waitFor()
      })
    },
    { create: { open: true, replicas: 1, rules: TESTNET_RULES } }
  ))

test.run()
