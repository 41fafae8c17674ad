/** Many small files are put, removed and collected, and the node stays below 300 MB. */
// limit: 600 s
// release only
// campaign
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { assertConsistent } from '../../packages/node/test/support/fsck.ts'
import { sampleOf } from '../support/campaign.ts'
import { clientOf, type Node, withNodes } from '../support/nodes.ts'
import { PEAK_BYTES_MAX, peakBytes, publishedProgram } from '../support/peak.ts'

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

async function expectModest({ pid }: Node, when: string): Promise<void> {
  const shown = `${Math.round((await peakBytes(pid)) / 1e6)} MB`
  console.log(`peak memory ${when}: ${shown}`)
  assert.ok((await peakBytes(pid)) < PEAK_BYTES_MAX, `${when}: ${shown}; 300 MB is the most`)
}

memory(
  `${FILES} small files are put, removed and collected in a node of under 300 MB`,
  withNodes(async ({ start }) => {
    if (process.platform !== 'linux') return console.log('SKIPPED: peak memory is read from /proc')
    const node = await start('n1', { program: publishedProgram() })
    const client = clientOf([node])
    const { cid } = await client.putDir(files(), { digests: [] })
    await expectModest(node, 'after the put')
    assert.ok((await assertConsistent(client)).blocks >= FILES)
    await expectModest(node, 'after fsck')
    await client.pins.rm(cid)
    await expectModest(node, 'after the removal')
    const { collected } = await client.gc({ now: true })
    assert.ok(collected >= FILES, `${collected} blocks were collected`)
    await expectModest(node, 'after the collection')
  })
)

memory.run()
