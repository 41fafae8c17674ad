import { keyOf, treeBlocks } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { storedSpelling } from '../../src/download/unicode-paths.ts'

const paths = suite('Unicode paths')
const [one, two] = ['\u00c9t\u00e9', 'E\u0301te\u0301'] // visually identical
const file = (path: string[]) => ({ type: 'file', path, content: [new Uint8Array(3)] }) as const

async function treeOf(...files: string[][]) {
  const blocks = new Map<string, Uint8Array>()
  const source = treeBlocks(files.map(file))
  let next = await source.next()
  for (; next.done !== true; next = await source.next())
    blocks.set(keyOf(next.value.cid), new Uint8Array(next.value.bytes))
  const { cid } = next.value
  const requested: string[] = []
  return {
    requested,
    resolve: (...path: string[]) =>
      storedSpelling(cid, path, async (of) => {
        requested.push(keyOf(of))
        return blocks.get(keyOf(of)) ?? (assert.unreachable(`${of}`) as never)
      })
  }
}

paths('a name is found in any normalization form, at each depth', async () => {
  const { resolve } = await treeOf([two, `${one}.jpg`], [two, 'a'])
  assert.equal(await resolve(one, `${two}.jpg`), [two, `${one}.jpg`])
  assert.is(await resolve(two, `${one}.jpg`), undefined)
})

paths('if both normalizations exist, the typed one wins', async () => {
  const { resolve } = await treeOf([one], [two])
  assert.equal([await resolve(one), await resolve(two)], [undefined, undefined])
})

paths('a missing path is left unchanged, and ASCII names fetch no block', async () => {
  const { resolve, requested } = await treeOf([two, 'a'])
  assert.is(await resolve('a', 'b'), undefined)
  assert.equal(requested, [])
  assert.is(await resolve(one, 'x'), undefined)
})

paths.run()
