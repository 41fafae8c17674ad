/** Many small files are put, removed and collected, and the node's memory stays bounded. */
// limit: 600 s
// release only
// campaign
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { assertConsistent } from '../../packages/node/test/support/fsck.ts'
import { sampleOf } from '../support/campaign.ts'
import { clientOf, type Node, withNodes } from '../support/nodes.ts'
import { ANONYMOUS_BYTES_MAX, anonymousPeakBytes, publishedProgram } from '../support/peak.ts'

const FILES = sampleOf(15_000, 50_000)

const memory = suite('memory of small files')

/** Files with distinct contents. */
function* files(): Generator<{ path: string; content: Uint8Array }> {
  for (let i = 0; i < FILES; i++) {
    const content = new Uint8Array(16)
    new DataView(content.buffer).setUint32(0, i)
    yield { path: `${i}`, content }
  }
}

async function expectModest({ pid }: Node, step: string, work: () => Promise<unknown>): Promise<void> {
  const peak = await anonymousPeakBytes(pid, work)
  const shown = `${Math.round(peak / 1e6)} MB without mapped files`
  console.log(`peak memory of ${step}: ${shown}`)
  assert.ok(peak < ANONYMOUS_BYTES_MAX, `${step}: ${shown}; the limit is ${ANONYMOUS_BYTES_MAX / 1e6} MB`)
}

memory(
  `${FILES} small files are put, removed and collected within a node's memory limit`,
  withNodes(async ({ start }) => {
    if (process.platform !== 'linux') return console.log('SKIPPED: peak memory is read from /proc')
    const node = await start('n1', { program: publishedProgram() })
    const client = clientOf([node])
    const put = client.putDir(files(), { digests: [] })
    await expectModest(node, 'the put', () => put)
    await expectModest(node, 'fsck', async () =>
      assert.ok((await assertConsistent(client.admin)).blocks >= FILES)
    )
    await expectModest(node, 'the removal', async () => client.pins.rm((await put).cid))
    await expectModest(node, 'the collection', async () => {
      const { collected } = await client.admin.gc({ now: true })
      assert.ok(collected >= FILES, `${collected} blocks were collected`)
    })
  })
)

memory.run()
