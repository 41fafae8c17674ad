// limit: 300 s
// beside others
/** The summary and the list of people while friends switch their machines off, mostly on a phone. */
import { randomBytes } from 'node:crypto'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { UptimeTable } from '@cairn/core'
import type { Page } from 'playwright-core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { eventually } from '../support/eventually.ts'
import { cairn, clientOf, healed, lastJson, MEET_MS, met, stop, withNodes } from '../support/nodes.ts'
import { goTo, inBrowser, review, SCREENS } from '../support/web-ui.ts'

const flagsOf = (name: string) => ['--name', name, '--capacity', '300MB']
const banner = (page: Page) => page.getByRole('region', { name: 'Safety of your data' })
const person = (page: Page, name: string) => page.getByRole('listitem', { name, exact: true })

test(
  'sleeping friends are no emergency, and the page and the command use the same words',
  withNodes(async (world) => {
    const server = await world.start('server', { flags: ['--friends', ...flagsOf('server')] })
    const invite = await clientOf([server]).invite()
    const joinAs = (name: string) => world.start(name, { join: invite, flags: flagsOf(name) })
    const [ann, bob] = await Promise.all([joinAs('ann'), joinAs('bob')])
    await met([server, ann, bob])
    await eventually('bob knows that ann may sleep', MEET_MS, async () =>
      (await clientOf([bob]).peers()).find(({ id, maxOfflineMs }) => id === ann.id && maxOfflineMs)
    )
    const run = (...args: string[]) => cairn(['--home', bob.home, ...args])
    const folder = join(world.folder, 'documents')
    await mkdir(folder)
    const backUp = async (file: string): Promise<number | string> => {
      await writeFile(join(folder, file), randomBytes(50_000))
      return (await run('backup', folder, '--name', 'documents')).exit
    }
    assert.is(await backUp('first'), 0)
    await healed([bob], MEET_MS)

    const flow = async (page: Page): Promise<void> => {
      const sentence = (text: RegExp) => banner(page).getByRole('status').getByText(text)
      await goTo(page, 'Nodes')
      await sentence(/^Your backup of .* is on two other machines\.$/).waitFor()
      await person(page, 'ann')
        .getByRole('img', { name: /: seen in / })
        .waitFor()
      await review(page, 'friends-safe')

      await stop([ann])
      assert.is(await backUp('second'), 6)
      const waiting = sentence(/is on one other machine\. A third copy follows when a friend is online\.$/)
      await waiting.waitFor()
      assert.match((await banner(page).getAttribute('class')) ?? '', 'tone-busy')
      await review(page, 'friends-asleep')
      const { exit, stdout } = await run('status')
      const [keyword, second] = stdout.split('\n')
      assert.equal(
        [exit, keyword?.split(' ')[0], second],
        [6, 'UNDER-REPLICATED', `  ${await waiting.textContent()}`]
      )

      await person(page, 'ann')
        .getByText(/^Last contact /)
        .waitFor()
      await person(page, 'ann')
        .getByText(/^asleep since /)
        .waitFor()
      await person(page, 'bob (you)').getByText('offers 300 MB').waitFor()

      // Only the server knows these hours, from the file that it finds at its start.
      await stop([server])
      const path = join(server.home, 'uptime.json')
      const table = JSON.parse(await readFile(path, 'utf8')) as UptimeTable
      const evenings = `${'0'.repeat(18)}111100`.repeat(10)
      for (const row of table.rows)
        row.hours = (row.id === ann.id ? evenings : '1'.repeat(240)) + row.hours.slice(240)
      await writeFile(path, JSON.stringify(table))
      await banner(page).getByText('No other machine is reachable').waitFor()
      await banner(page).getByText('Details', { exact: true }).press('Enter')
      await banner(page)
        .getByText(/no quorum until .* wakes/)
        .waitFor()
      await sentence(/^Your backup of .* is on .*other machine.*, as last seen\.$/).waitFor()
      assert.not.match((await banner(page).textContent()) ?? '', /encrypted:|\.cairn-|recover/)
      const alone = await run('status')
      assert.is(alone.exit, 6)
      assert.not.match(alone.stdout, 'recover')
      await review(page, 'friends-alone')
      await banner(page).getByText('Details', { exact: true }).press('Enter')
      const strip = (text: RegExp) => person(page, 'ann').getByRole('img', { name: text })
      await strip(
        /^ann in the last two weeks: seen in [12] hours? on [12] days?, unknown for 33\d hours$/
      ).waitFor()
      await world.restart(server)
      await strip(/seen in 4[12] hours on 1\d days, off for 200 hours, unknown for 9\d hours$/).waitFor()
      await page.getByRole('heading', { name: 'People' }).evaluate((heading) => heading.scrollIntoView())
      await review(page, 'people')
      await page.setViewportSize(SCREENS.desktop.viewport)
      await review(page, 'people')
    }
    const { url } = lastJson((await run('open', '--no-browser', '--json')).stdout)
    await inBrowser(url as string, ({ page }) => flow(page), 'phone')
  })
)

test.run()
