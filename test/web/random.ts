// limit: 600 s
// beside others
// campaign
/**
 * Seeded random actions in two tabs, one of them on a slow line, against a plain model of the files. While an
 * action waits in its dialog or on the line, the other tab acts on the same paths.
 * `CAIRN_SEEDS=17-17` replays one seed, and prints each step.
 */
import type { BrowserContext, Page } from 'playwright-core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { seedsOr } from '../../packages/simulator/test/support/seeds.ts'
import { createRandom } from '../simulation/machine/random.ts'
import { sampleOf } from '../support/campaign.ts'
import { button, HOST, inBrowser, type Served, withServedNode } from '../support/web-ui.ts'
import { ACTIONS, type World } from './random/actions.ts'
import { clashOf } from './random/model.ts'
import { contentsOf, storedFiles } from './random/stored.ts'

const test = suite('random actions in the web UI')
const STEPS = Number(process.env.CAIRN_STEPS ?? sampleOf(15, 40))
/** The folder that exists at the start, with the size of each file. */
const FIRST_FILES = { 'a/a': 1, 'a/b': 2, b: 3, 'c/a': 4 }
const SLOW_LINE = { offline: false, latency: 30, downloadThroughput: 1e6, uploadThroughput: 1e5 }

/** @param stored every content that the files have ever had */
async function check({ client, files, links, revoked }: World, stored: Set<number>): Promise<void> {
  assert.equal([...(await storedFiles(client))].sort(), [...files].sort())
  assert.equal(
    [...files.keys()].filter((key) => clashOf(files, key) !== undefined),
    [],
    'a file hides a folder'
  )
  const lost = new Set([...stored].filter((size) => ![...files.values()].includes(size)))
  for (const entry of lost.size > 0 ? await client.trash.list() : [])
    for (const size of await contentsOf(client, entry)) lost.delete(size)
  assert.equal([...lost], [], 'contents that are neither in the files nor in the trash')
  for (const size of files.values()) if (size > 0) stored.add(size)
  const statusOf = async (url: string) =>
    (await fetch(url.replace(HOST, '127.0.0.1'), { method: 'HEAD' })).status
  for (const { url, path } of links) assert.is(await statusOf(url), 200, `the link to ${path}`)
  for (const url of revoked.splice(0)) assert.is(await statusOf(url), 404, 'a revoked link')
}

async function openSlowTab(context: BrowserContext, url: string, errors: string[]): Promise<Page> {
  const page = await context.newPage()
  page.on('pageerror', ({ message }) => errors.push(message))
  await (await context.newCDPSession(page)).send('Network.emulateNetworkConditions', SLOW_LINE)
  await page.goto(url)
  return page
}

async function play(seed: number, { client, signIn }: Served): Promise<void> {
  const random = createRandom(`web UI ${seed}`)
  const lines: string[] = []
  const entries = Object.entries(FIRST_FILES).map(([path, size]) => ({ path, content: 'x'.repeat(size) }))
  await client.putDir(entries, { ref: 'a', digests: [] })
  const world: World = {
    client,
    owner: `${(await client.node()).network.owner}`,
    files: await storedFiles(client),
    links: [],
    revoked: [],
    size: entries.length,
    chance: (probability) => random.fraction() < probability,
    oneOf: random.pick,
    log: (line) => (process.env.CAIRN_SEEDS ? console.log(line) : lines.push(line))
  }
  const stored = new Set(Object.values(FIRST_FILES))
  await inBrowser(await signIn(), async ({ page: first, errors }) => {
    await button(first, 'Upload').waitFor()
    first.removeAllListeners('dialog') // the warning before a reload is expected
    const tabs = [first, await openSlowTab(first.context(), first.url(), errors)]
    try {
      for (let step = 0; step < STEPS; step++) {
        const [page, other] = (world.chance(0.5) ? tabs : tabs.toReversed()) as [Page, Page]
        await world.oneOf(ACTIONS)(world, page, async (path) => {
          if (!world.chance(0.6)) return
          world.log('  meanwhile {')
          await world.oneOf(ACTIONS)(world, other, async () => {}, path)
          await check(world, stored)
          world.log('  }')
        })
        await check(world, stored)
      }
    } catch (error) {
      const shown = await tabs[1]?.locator('body').ariaSnapshot()
      const files = JSON.stringify([...world.files])
      ;(error as Error).message += ['', ...lines, `The model: ${files}`, 'The slow tab showed:', shown].join(
        '\n'
      )
      throw error
    }
  })
}

const [firstSeed, lastSeed] = seedsOr(1, 4)
for (let seed = firstSeed; seed <= lastSeed; seed++)
  test(`seed ${seed}: the page asks, refuses and stores what the model does`, () =>
    withServedNode((served) => play(seed, served)))

test.run()
