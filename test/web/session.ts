// limit: 300 s
// beside others
/** Sign-ins among friends, in two tabs, and the verdict for a browser that cannot know everything. */
import { createClient, phraseOf } from '@cairn/client'
import type { ScheduleStatus } from '@cairn/gateway'
import type { Page } from 'playwright-core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  button,
  finish,
  gone,
  goTo,
  heading,
  inBrowser,
  link,
  pickFile,
  region,
  remote,
  review,
  type Served,
  withServedNode
} from '../support/web-ui.ts'

const SECRET = new Uint8Array(32).fill(7)
const FAILING = {
  name: 'taxes',
  encryptedName: 'CIPHER',
  everyMs: 3_600_000,
  failures: 3,
  isOverdue: true,
  problems: ['/taxes is gone']
}

const storedToken = (page: Page) => page.evaluate(() => `${localStorage.getItem('cairn-token')}`)
const signedOut = (page: Page) => heading(page, 'Sign in to Cairn').waitFor()
const verdict = (page: Page, text: string) => region(page, 'Safety of your data').getByText(text).waitFor()

async function paste(page: Page, token: string): Promise<void> {
  await page.getByLabel('Token').fill(token)
  const alerts = await page.evaluateHandle(() => {
    const texts = new Set<string | null>()
    const record = (): void => {
      for (const alert of document.querySelectorAll('.console [role=alert]')) texts.add(alert.textContent)
    }
    new MutationObserver(record).observe(document.body, { childList: true, subtree: true })
    return texts
  })
  await button(page, 'Sign in').click()
  await button(page, 'Sign out').waitFor()
  assert.equal(await alerts.evaluate((texts) => [...texts]), [], 'errors from before the sign-in')
}

async function lockAndSignOut(page: Page, other: Page, { client, node, url }: Served): Promise<void> {
  await link(page, 'diary.txt').waitFor()
  await other.goto(page.url())
  await link(other, 'diary.txt').click()
  await other.getByText('dear diary').waitFor()
  await page.route('**/v1/upload-settings', (route) => route.fulfill({ status: 502, json: {} }))
  await pickFile(page, () => button(page, 'Upload').click(), 'secret.txt', 'text')
  await page.getByText('Uploading secret.txt failed.').waitFor()
  await page.unrouteAll()
  await goTo(page, 'Access')
  await button(page, 'Lock').click()
  await page.getByText('An earlier action has failed.').waitFor()
  assert.not.match(await page.locator('body').ariaSnapshot(), 'secret.txt')
  await button(page, 'Dismiss').click()
  await other.getByText('This is encrypted').waitFor()
  assert.not.match(await other.locator('body').ariaSnapshot(), 'diary')

  // This tab holds the key only in memory.
  await button(other, 'Unlock').click()
  await other.getByLabel('Recovery phrase').fill(phraseOf(SECRET))
  await finish(other, 'Unlock encrypted files', 'Unlock')
  await other.getByText('dear diary').waitFor()
  const replaced = await storedToken(page)
  await page.goto(remote(await client.admin.page()))
  await page.waitForFunction((token) => localStorage.getItem('cairn-token') !== token, replaced)
  const tokens = [replaced, await storedToken(page)]
  const statuses = () =>
    Promise.all(
      tokens.map(
        async (token) =>
          (await fetch(`${url}/v1/token`, { headers: { authorization: `Bearer ${token}` } })).status
      )
    )
  assert.not.ok(tokens.includes(node.token))
  assert.equal(await statuses(), [200, 200], 'an upload may still use the replaced sign-in')
  await button(page, 'Sign out').click()
  await Promise.all([page, other].map(signedOut))
  await gone(page.getByText('Revoking the sign-in'))
  assert.equal(await statuses(), [401, 401])
}

async function revokePastedToken(page: Page, other: Page, { client, node }: Served): Promise<void> {
  await paste(page, node.token)
  assert.is.not(await storedToken(page), node.token)
  await other.getByText('This is encrypted').waitFor()
  const [signIn, ...others] = await client.admin.tokens.list()
  assert.equal([signIn?.signIn, others], [true, []])
  await client.admin.tokens.rm(`${signIn?.id}`)
  await Promise.all([page, other].map(signedOut))
}

test('Lock and sign-out reach every tab and token, and an unknown is not called safe', async () => {
  const schedules: ScheduleStatus[] = []
  await withServedNode(
    async (served) => {
      const { client, node, url } = served
      const mine = createClient({ url, token: node.token, secrets: [SECRET] })
      await mine.put('dear diary', { ref: { name: 'diary.txt' } })
      await inBrowser(remote(await client.admin.page({ secret: SECRET })), async ({ page }) => {
        const other = await page.context().newPage()
        await lockAndSignOut(page, other, served)
        await revokePastedToken(page, other, served)
        await other.close()

        schedules.push(FAILING)
        const { id, token } = await client.admin.tokens.add({ may: ['read'] })
        await paste(page, token)
        await goTo(page, 'Nodes')
        await verdict(page, 'A backup needs attention')
        const listed = await fetch(`${url}/v1/backup-schedules`, {
          headers: { authorization: `Bearer ${token}` }
        })
        assert.not.match(await listed.text(), 'taxes')

        await page.route('**/v1/backup-schedules', (route) => route.fulfill({ status: 502, json: {} }))
        await page.reload()
        await verdict(page, 'Your backups could not be checked')
        const error = {
          code: 'TOO_FEW_REPLICAS',
          message: 'the list of tokens has no quorum; run cairn recover'
        }
        await page.route('**/v1/status*', (route) => route.fulfill({ status: 503, json: { error } }))
        await page.reload()
        await verdict(page, 'Your data cannot be checked')
        await review(page, 'unchecked')
        await page.unrouteAll()

        await client.admin.tokens.rm(id)
        await page.getByText('Your sign-in has ended.').waitFor()
        await review(page, 'ended')
      })
    },
    { create: { personal: true, replicas: 1 }, schedules: async () => schedules }
  )
})

test.run()
