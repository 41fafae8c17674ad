// limit: 120 s
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { eventually, type Nodes, openNodes, uploadJournalsOf } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const config = { collectGraceMs: 0, collectIntervalMs: 200 }
const alone = async (): Promise<Nodes> => openNodes(1, { create: { open: false, replicas: 1 }, config })

const puts = suite('small puts under a name')

puts(
  'a small put under a new name is claimed by the name alone, and collected with it',
  scoped(async (use) => {
    const net = use(await alone())
    const { client } = net.at(0)
    const put = await client.put('a note', { ref: { name: 'my notes/today', metadata: { by: 'me' } } })
    assert.equal([put.blocks, put.size, put.replicas, put.complete], [1, 6, 1, true])
    assert.equal([put.ref?.name, put.ref?.sequence, put.ref?.metadata.by], ['my notes/today', 1, 'me'])
    assert.is(await (await client.get('my notes/today')).text(), 'a note')
    assert.ok(Object.keys((await client.stat(put.cid)).digests).length > 0, 'its digests are kept, too')
    const uploads = await uploadJournalsOf(net.at(0))
    assert.not.match(uploads.join(), /\.(open|ending)/, 'no upload has claims that must end')
    await eventually(async () => (await uploadJournalsOf(net.at(0))).length === 0, 'no journal is left')
    await net.at(0).gc({ now: true })
    assert.is(net.at(0).stored().blocks, 2)
    await client.refs.rm('my notes/today')
    await eventually(async () => {
      await net.at(0).gc({ now: true })
      return net.at(0).stored().blocks === 0
    }, 'nothing is left')
  })
)

puts(
  'an existing name is replaced, also with the same content',
  scoped(async (use) => {
    const net = use(await alone())
    const { client } = net.at(0)
    const sequences: (number | undefined)[] = []
    for (const text of ['one', 'two', 'two']) {
      sequences.push((await client.put(text, { ref: { name: 'notes' } })).ref?.sequence)
      assert.is(await (await client.get('notes')).text(), text)
    }
    assert.equal(sequences, [1, 2, 3])
    await client.refs.rm('notes')
    assert.is((await client.put('anew', { ref: { name: 'notes' } })).ref?.sequence, 5)
  })
)

puts(
  'a name under the node key, as older versions created them, takes precedence',
  scoped(async (use) => {
    const net = use(await alone())
    const node = net.at(0)
    const { cid } = await node.client.put('old')
    await node.refs.set('notes', { root: cid }, node.id)
    const { ref } = await node.client.put('new', { ref: { name: 'notes' } })
    assert.equal([ref?.owner, ref?.sequence], [node.id, 2])
  })
)

puts.run()
