/** Block bytes between real nodes behind emulated lines. The simulator covers more cases. */
// limit: 400 s
// release only
// beside others
import { randomBytes } from 'node:crypto'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createDaemons, run } from '../../scripts/bench/daemons.ts'
import { cairnAt, type Deployment, startCairn } from '../../scripts/bench/sites/clusters.ts'
import { type Site, withSites } from '../../scripts/bench/sites/emulator.ts'
import { ensureBundle } from '../../scripts/cli-bundle.mjs'
import { WHY_NO_SPACES } from '../support/netns.ts'

const LINE = { upMbit: 20, downMbit: 100, rttMs: 100, queueMs: 2_000, loss: 0 }
const SLOW_UPLINK = { ...LINE, upMbit: 3 }
const BYTES = 16 * 2 ** 20

/** The bytes that a node has pushed and served. Packets would include gossip, which grows with time. */
async function sentBy(site: Site, home: string): Promise<number> {
  const { url } = JSON.parse(await readFile(join(home, 'running.json'), 'utf8'))
  const headers = { authorization: `Bearer ${(await readFile(join(home, 'token'), 'utf8')).trim()}` }
  const get = `http.get('${url}/metrics', ${JSON.stringify({ headers })}, (r) => r.pipe(process.stdout))`
  const metrics = await run(...site.command(process.execPath, ['-e', get]))
  return [...metrics.matchAll(/^cairn_sent_bytes_total\S* (\d+)/gm)].reduce(
    (sum, [, n]) => sum + Number(n),
    0
  )
}

async function putAndCount(deployment: Deployment): Promise<void> {
  const { sites, directory } = deployment
  const [input, output, content] = [join(directory, 'input'), join(directory, 'output'), randomBytes(BYTES)]
  await writeFile(input, content)
  ensureBundle(process.execPath, process.execArgv, 'modules')
  await startCairn(deployment)
  await run(...cairnAt(deployment, 0, 'put', input, '--name', 'file'))
  const sent = await Promise.all(
    sites.map(async (site, k) => (await sentBy(site, join(directory, `${k}`))) / BYTES)
  )
  const [byWriter = 0, byAll] = [sent[0], sent.reduce((a, b) => a + b)]
  assert.ok(byWriter > 1 && byWriter <= 1.2 && byAll > 2 && byAll <= 2 * 1.2, `bytes per byte: ${sent}`)
  await run(...cairnAt(deployment, 2, 'get', 'file', '-o', output))
  assert.ok(content.equals(await readFile(output)))
}

test('each byte crosses a slow uplink once, and the other holders pass it on', async () => {
  if (WHY_NO_SPACES !== undefined) return console.log(`SKIPPED: ${WHY_NO_SPACES}`)
  await withSites([SLOW_UPLINK, LINE, LINE], async (sites) => {
    const directory = await mkdtemp(join(tmpdir(), 'sites-'))
    const daemons = createDaemons(directory)
    try {
      await putAndCount({ sites, directory, daemons })
    } finally {
      await daemons.close()
      await rm(directory, { recursive: true })
    }
  })
})

test.run()
