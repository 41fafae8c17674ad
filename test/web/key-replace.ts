// limit: 300 s
// beside others
/** A page that stays open while its node replaces its keys, changes its settings, and then stops. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { readRunning } from '@cairn/cli'
import type { Page } from 'playwright-core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Computer, withComputers } from '../support/computers.ts'
import { lastJson } from '../support/nodes.ts'
import { button, choose, finish, goTo, heading, inBrowser, region, reviewBoth } from '../support/web-ui.ts'

const STORED_KEY = "localStorage.getItem('cairn-wrapped-key')"

async function changeSettings(page: Page, computer: Computer): Promise<void> {
  const { pid } = (await readRunning(computer.home)) ?? {}
  await choose(page, 'Settings of this computer')
  await page.getByLabel('Space to offer').fill('1000000')
  await button(page, 'Save and restart').click()
  await page.getByText(/This disk has only .* free/).waitFor()
  await reviewBoth(page, 'computer')
  await page.getByLabel('Space to offer').fill('2')
  await page.getByLabel('Name', { exact: true }).fill('desk')
  await finish(page, 'Settings of this computer', 'Save and restart')
  await heading(page, 'desk (you)').waitFor()
  assert.is((await readRunning(computer.home))?.pid, pid, 'a service keeps its process')
  await button(page, 'Invite a friend').click()
  await button(page, 'Restart, and let other machines connect').click()
  await page.getByText(/cairn.toml sets "listen"/).waitFor()
  await reviewBoth(page, 'loopback')
  await finish(page, 'Invite a friend')
}

test('the page gives up the old key quietly, and says that Cairn is not running', () =>
  withComputers(async (add) => {
    const computer = await add('laptop')
    const run = async (...args: string[]): Promise<string> => {
      const { exit, stdout, stderr } = await computer.run(...args)
      assert.is(exit, 0, stderr)
      return stdout
    }
    await run('start', '--friends', '-d', '--name', 'laptop', '--capacity', '3GB')
    await run('key', 'phrase')
    const url = lastJson(await run('open', '--no-browser', '--json')).url as string
    // The page finds the restarted node only on the same port.
    const settings = join(computer.home, 'cairn.toml')
    const text = await readFile(settings, 'utf8')
    await writeFile(settings, text.replace(/^port = 0$/m, `port = ${new URL(url).port}`))

    await inBrowser(url, async ({ page }) => {
      await button(page, 'New backup').waitFor()
      assert.is.not(await page.evaluate(STORED_KEY), null)
      await Promise.all([page.waitForEvent('load'), run('key', 'replace', '--yes')])
      await button(page, 'New backup').waitFor()
      assert.is(await page.evaluate(STORED_KEY), null)
      await goTo(page, 'Nodes')
      await heading(page, 'laptop (you)').waitFor()
      assert.is(await region(page, 'People').getByRole('heading', { level: 3 }).count(), 1)
      assert.equal(await page.getByRole('alert').allTextContents(), [])

      await changeSettings(page, computer)
      await goTo(page, 'Backups')
      await computer.switchOff()
      await region(page, 'Safety of your data').getByText('Cairn is not running').waitFor()
      assert.is(await page.getByRole('alert').count(), 1, 'each failed request is not reported again')
      await reviewBoth(page, 'stopped')
    })
  }))

test.run()
