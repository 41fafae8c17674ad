/** Every name can be resolved exactly as listings show it. */
import { CairnError, type PeerId } from '@cairn/core'
import { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { RefState, Refs } from '../../src/names/ref-types.ts'
import { mayStartWithName, nameFinder, resolveTarget } from '../../src/names/target.ts'

const where = suite('name resolution')
const root = CID.parse('bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku')

function among(...names: string[]) {
  const get: Refs['get'] = async (name) => {
    if (!names.includes(name)) throw new CairnError('NOT_FOUND', `nothing is called ${name}`)
    return { owner: 'me', name, sequence: 3, root, history: [{ sequence: 2, root }] } as unknown as RefState
  }
  const find = nameFinder({ get, owners: async () => ['me' as PeerId] })
  return async (text: string) => {
    assert.ok(mayStartWithName(text), text)
    const { ref, path } = await resolveTarget({ get, findLonger: async () => find }, text, undefined)
    return [ref.name, ...path]
  }
}

where('a name is found as written, even with slashes and numbers', async () => {
  for (const name of ['./photos', 'photos/', '/srv/photos', '../photos', 'a//b', 'dump@2024', 'a/b'])
    assert.equal(await among(name, 'other')(name), [name])
})

where('the longest name wins, and a dot or a leading zero selects the shorter one', async () => {
  const resolved = among('a', 'a@2', 'a/b', 'a/b/c/d', 'a/', 'a/1/2/3/4/5/6/7/8/9')
  for (const name of ['a', 'a@2', 'a/b', 'a/b/c/d', 'a/', 'a/1/2/3/4/5/6/7/8/9'])
    assert.equal(await resolved(name), [name])
  assert.equal(await resolved('a/b/c'), ['a/b', 'c'])
  assert.equal(await resolved('a/b/c/d/e'), ['a/b/c/d', 'e'])
  assert.equal(await resolved('a/b@2/c'), ['a/b', 'c'])
  assert.equal(await resolved('a@2/b'), ['a@2', 'b'])
  assert.equal(await resolved('a/./b'), ['a', 'b'])
  assert.equal(await resolved('a@02'), ['a'])
})

where('a name completed by a shell is resolved', async () => {
  const resolved = among('photos')
  for (const text of ['./photos', 'photos/', './photos/', 'photos@2', 'photos@3/'])
    assert.equal(await resolved(text), ['photos'], text)
  assert.equal(await resolved('./photos/2024/a.jpg'), ['photos', '2024', 'a.jpg'])
})

where('the error for an unknown name quotes it as typed', async () => {
  for (const text of ['./phots', '../phots', '/srv/photos.zip', 'photos@9']) {
    const error = await among('photos')(text).then(
      () => assert.unreachable(),
      (error) => error
    )
    assert.is(error.code, 'NOT_FOUND', text)
    if (text !== 'photos@9') assert.is(error.message, `nothing is called ${text}`)
  }
})

where.run()
