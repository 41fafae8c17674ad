/** Resolution of typed input among several pin labels. */
import { CairnError } from '@cairn/core'
import { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Pin } from '../../src/index.ts'
import { resolveArgument } from '../../src/names/resolve.ts'

const resolved = suite('resolve')
const ROOTS = [
  'bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku',
  'bafkreiaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa'
].map((text) => CID.parse(text))

function found(titles: readonly string[], typed: string) {
  const all = titles.map((name, i) => ({ name, root: ROOTS[i], createdMs: i }) as Pin)
  const refs = { resolve: () => Promise.reject(new CairnError('NOT_FOUND', 'no such name')) }
  const pins = { list: () => all } as unknown as Parameters<typeof resolveArgument>[0]['pins']
  return resolveArgument({ refs, pins }, typed, undefined)
}

resolved('an exact label wins over a shorter label that is its prefix', async () => {
  for (const titles of [
    ['link to photos', 'link to photos/2024'],
    ['link to photos/2024', 'link to photos']
  ]) {
    const { pin, path } = await found(titles, 'link to photos/2024')
    assert.is(pin?.name, 'link to photos/2024')
    assert.equal(path, [])
  }
})

resolved('otherwise the shortest label wins, and the rest is a path in it', async () => {
  const { pin, path } = await found(['a/b', 'a'], 'a/b/c')
  assert.is(pin?.name, 'a')
  assert.equal(path, ['b', 'c'])
})

resolved.run()
