// limit: 300 s
// beside others
/** The summary among friends who switch their machines off, on a phone and in `status`. */
import { randomBytes } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { eventually } from '../support/eventually.ts'
import { cairn, clientOf, healed, lastJson, MEET_MS, met, stop, withNodes } from '../support/nodes.ts'
import { goTo, inBrowser, review } from '../support/web-ui.ts'

const flagsOf = (name: string) => ['--name', name, '--capacity', '300MB']
const banner = (page: Page) => page.getByRole('region', { name: 'Safety of your data' })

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

      await stop([server])
      await banner(page).getByText('No other machine is reachable').waitFor()
      await banner(page).getByText('Details', { exact: true }).press('Enter')
      await banner(page)
        .getByText(/no quorum \(/)
        .first()
        .waitFor()
      assert.not.match((await banner(page).textContent()) ?? '', /encrypted:|\.cairn-/)
      await review(page, 'friends-alone')
    }
    const { url } = lastJson((await run('open', '--no-browser', '--json')).stdout)
    await inBrowser(url as string, ({ page }) => flow(page), 'phone')
  })
)

test.run()
