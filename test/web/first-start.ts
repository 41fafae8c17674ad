// limit: 300 s
// beside others
/** The first start in Chromium when things go wrong. `friends.ts` has the path on which all goes well. */
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { phraseOf } from '@cairn/client'
import { createNode } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { confirmPhrase, originOf, withComputers, writeDownPhrase } from '../support/computers.ts'
import {
  button,
  dialog,
  finish,
  gone,
  goTo,
  heading,
  inBrowser,
  review,
  withServedNode
} from '../support/web-ui.ts'

const NAME = '--<b>"ann"</b>'
const SECRET = new Uint8Array(32).fill(7)
const WRONG_PHRASE = phraseOf(new Uint8Array(32))

test('bad answers are explained and store nothing; a failed start at login leaves the node running', () =>
  withServedNode(
    ({ node }) =>
      withComputers(async (add) => {
        const used = node.invite({ once: true })
        const listen = ['/ip4/127.0.0.1/tcp/0']
        await (await createNode({ home: ':memory:', join: used, listen, name: NAME })).stop()
        const laptop = await add('laptop')
        await writeFile(join(laptop.folder, 'broken'), '')
        const { url, exit } = await laptop.firstStart()
        await inBrowser(
          url,
          async ({ page, origins }) => {
            const refusal = (text: string | RegExp) => page.getByRole('alert').getByText(text).waitFor()
            await review(page, 'welcome')
            const second = await page.context().newPage()
            await second.goto(url)
            await second.getByText('This link works in one browser tab, once.').waitFor()
            await second.close()
            await page.reload()

            await page.getByRole('button', { name: 'Found a network' }).click()
            await page.getByLabel('Address of this computer').fill('my computer')
            await button(page, 'Continue').click()
            await refusal(/is not an address/)
            await review(page, 'found')
            await button(page, 'Back').click()

            await page.getByRole('button', { name: 'Replace a lost computer' }).click()
            await page.getByLabel(/^Invite/).fill(used)
            await page.getByLabel('Recovery phrase').fill('abandon '.repeat(24))
            await button(page, 'Find my backups').click()
            await refusal(/a word is wrong/)
            await review(page, 'replace')
            await button(page, 'Back').click()

            await page.getByRole('button', { name: 'Join a network' }).click()
            const submit = async (invite: string, space: string, action = 'Continue') => {
              await page.getByLabel(/^Invite/).fill(invite)
              await page.getByLabel('Space to offer').fill(space)
              await button(page, action).click()
            }
            await page.getByLabel('Name of this computer').fill(NAME)
            await submit(used.slice(0, -9), '1')
            await refusal('That is not a complete invite.')
            await submit(used, '1000000')
            await refusal(/This disk has only .* free/)
            await submit(used, '1')
            const words = await writeDownPhrase(page)
            await review(page, 'phrase')
            await confirmPhrase(page, Array(words.length).fill('wrong word'))
            await button(page, 'Join').click()
            await refusal(/^That is not word \d+\./)
            await button(page, 'Back').click()
            await confirmPhrase(page, words)
            await button(page, 'Join').click()
            await refusal('This invite no longer works')
            await review(page, 'used-invite')
            assert.not(existsSync(join(laptop.home, 'keys', 'secret')), 'another phrase can still be tried')

            assert.is(await page.getByLabel('Name of this computer').inputValue(), NAME)
            await submit(`> ${node.invite().replace(/.{60}/g, '$&\n> ')}\n\nSent from my phone`, '1', 'Join')
            await page.getByRole('status').getByText('Starting Cairn.').waitFor()
            await page.reload()
            await page.getByText('Cairn could not be set to start when you log in.').waitFor()
            await page.getByText(`so this one is called ${NAME}-2.`).waitFor()
            await review(page, 'started')
            origins.push(await originOf(laptop))
            await button(page, 'Go to my backups').click()
            await page.getByRole('banner').getByText(`${NAME}-2`).waitFor({ state: 'attached' })
            await heading(page, 'Backups').waitFor()
            assert.is(await exit, 0)
            assert.equal((await laptop.run('key', 'phrase')).stdout.trim().split(/\s+/), words)
            await laptop.switchOff()
            assert.is(
              (await laptop.run('open', '--no-browser')).exit,
              3,
              'only --start starts a stopped node'
            )
            await page.goto(await laptop.openFromDesktop())
            origins.push(await originOf(laptop))
            await button(page, 'Sign out').waitFor()
          },
          'phone'
        )
      }),
    { create: { personal: true } }
  ))

test('a wrong recovery phrase is reported, and the right one replaces it', () =>
  withServedNode(
    ({ node }) =>
      withComputers(async (add) => {
        await node.client.put('dear diary', { ref: { name: 'diary.txt' }, encrypt: true })
        await node.client.admin.renewLeases({ offlineOnly: true }) // deposits the node's key
        const laptop = await add('laptop')
        await inBrowser((await laptop.firstStart()).url, async ({ page, origins }) => {
          await page.getByRole('button', { name: 'Replace a lost computer' }).click()
          await page.getByLabel(/^Invite/).fill(node.invite())
          await page.getByLabel('Recovery phrase').fill(WRONG_PHRASE)
          await page.getByLabel('Start Cairn when I log in').uncheck()
          await button(page, 'Find my backups').click()
          await page.getByText('No backups were found for this recovery phrase.').waitFor()
          origins.push(await originOf(laptop))
          await button(page, 'Go to my backups').click()
          await button(page, 'New backup').waitFor()

          await goTo(page, 'Access')
          await button(page, 'Lock').click()
          await button(page, 'Unlock').click()
          await page.getByRole('dialog').getByLabel('Recovery phrase').fill(phraseOf(SECRET))
          await button(page.getByRole('dialog'), 'Unlock').click()
          await button(page, 'Use this phrase').click()
          await page.getByText('This computer now uses that phrase.').waitFor()
          await gone(dialog(page, 'Unlock encrypted files'))

          await button(page, 'Enter another phrase').click()
          await page.getByRole('dialog').getByLabel('Recovery phrase').fill(WRONG_PHRASE)
          await button(page, 'Use this phrase').click()
          await page.getByText('Backups or files may depend on').waitFor()
          await finish(page, 'Enter another phrase', 'Cancel')
          await button(page, 'Show the phrase').click()
          const words = dialog(page, 'Your recovery phrase').getByRole('listitem')
          await words.first().waitFor()
          assert.is((await words.allTextContents()).join(' '), phraseOf(SECRET))
          await review(page, 'own-phrase')
        })
        assert.is((await laptop.run('cat', 'diary.txt')).stdout, 'dear diary')
      }),
    { create: { personal: true }, secrets: [SECRET] }
  ))

test.run()
