import { keyOf, treeBlocks } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { find } from '../../src/web/resolve-path.ts'

const finding = suite('where a path leads')

finding('a file is found however the accents of its name are composed', async () => {
  const [one, two] = ['\u00e9t\u00e9', 'e\u0301te\u0301']
  const file = (name: string, length: number) =>
    ({ type: 'file', path: [name], content: [new Uint8Array(length)] }) as const
  for (const [kept, sizes] of [
    [[one], [1, 1]],
    [[two], [1, 1]],
    [
      [one, two],
      [1, 2]
    ]
  ] as const) {
    const blocks = new Map<string, Uint8Array>()
    const source = treeBlocks(kept.map((name, i) => file(name, i + 1)))
    let next = await source.next()
    for (; next.done !== true; next = await source.next())
      blocks.set(keyOf(next.value.cid), new Uint8Array(next.value.bytes))
    const root = next.value.cid
    const sizeOf = async (name: string) => {
      const found = await find(root, [name], async (cid) => blocks.get(keyOf(cid)) as Uint8Array)
      return found.type === 'file' ? found.size : undefined
    }
    assert.equal([await sizeOf(one), await sizeOf(two)], sizes)
  }
})

finding.run()
