/** Uploading a tree that contains unreadable files. */
// beside others
import { digestsOf, type TreeEntry } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { clientOf, randomBytes, withWorld } from './support/world.ts'

const skipped = suite('skipped')
const MIB = 1024 * 1024

/** A file that throws after its first 100 bytes, or once `isDone`. The read-ahead depends on the CPU. */
function failing(name: string, isDone = () => true): TreeEntry {
  async function* content() {
    yield randomBytes(100)
    for (let seed = 100; !isDone(); seed++) yield randomBytes(MIB, seed)
    throw new Error('the disk says no')
  }
  return { type: 'file', path: [name], content: content(), skip: () => true }
}

skipped(
  'the sent blocks of a skipped file are released, and digests stay with the right files',
  withWorld(async (world) => {
    const { node, url } = await world.node()
    const cairn = clientOf([[url, node]])
    const full = randomBytes(MIB + 5, 7)
    const good: TreeEntry = { type: 'file', path: ['c'], content: [full] }
    const root: TreeEntry = { type: 'directory', path: [] }
    for (const digests of [['md5', 'sha256'] as const, []]) {
      node.calls.length = 0
      const partlySent = failing('b', () => node.calls.length > 0)
      const put = await cairn.putDir([root, failing('a'), partlySent, good], { digests })
      assert.equal(node.calls.slice(-2), ['finish', 'end'])
      const names: string[] = []
      for await (const file of cairn.content.digests(put.cid)) {
        names.push(file.path.join('/'))
        if (digests.length > 0) assert.equal(file.digests, await digestsOf([full], digests))
      }
      assert.equal(names, ['c'])
      await cairn.putDir([root, failing('a'), { ...good, content: [full] }], { digests })
      assert.is(node.calls.at(-1), 'finish', 'nothing of it was sent: the pin takes the claims over')
    }
  })
)

skipped.run()
