import { toUtf8 } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  applyChanges,
  cidOf,
  EMPTY_FILE,
  emptyBucket,
  type GetBlock,
  getObject,
  type PathEdit,
  settle,
  type TrashEntry,
  type TrashUpdate,
  walkObjects
} from '../../src/index.ts'
import { type EditedBucket, editPaths, restoreEntry } from '../../src/trash.ts'

const edits = suite('undoable edits')
const objectOf = (size: number) => ({ cid: EMPTY_FILE, size, etag: `${size}`.repeat(32), modifiedMs: 0 })

/** A bucket in memory whose objects have size 1. @param onRetain runs between a retention and its commit */
async function bucketWith(keys: string[], onRetain = async (_: EditedBucket): Promise<unknown> => undefined) {
  let { cid: root } = emptyBucket()
  const blocks = new Map([[`${root}`, emptyBucket().bytes]])
  const getBlock: GetBlock = async (cid) => blocks.get(`${cid}`) as Uint8Array
  const bucket: EditedBucket = {
    open: async () => ({ root, getBlock, secret: undefined }),
    async change(requested) {
      const { changes, refused } = await settle([requested], (key) => getObject(root, key, getBlock))
      if (refused[0] !== undefined) throw refused[0]
      const changed = await applyChanges(root, changes, getBlock)
      for (const { cid, bytes } of changed.blocks) blocks.set(`${cid}`, bytes)
      root = changed.root
    },
    onProgress() {}
  }
  const retain = async (update: TrashUpdate): Promise<TrashEntry> => {
    for (const bytes of update.nodes) blocks.set(`${cidOf(bytes, { codec: 'dag-pb' })}`, bytes)
    await onRetain(bucket)
    return {
      ...update,
      id: '',
      owner: 'owner' as TrashEntry['owner'],
      name: '',
      encrypted: false,
      createdMs: 0,
      lifetimeMs: 0,
      expiresMs: 0
    }
  }
  await bucket.change(keys.map((key) => ({ key, object: objectOf(1) })))
  return {
    bucket,
    edit: async (...paths: PathEdit[]) =>
      (await editPaths(bucket, paths, { step: '0000000a', retain })).entry as TrashEntry,
    async contents() {
      const all: string[] = []
      for await (const { key, size } of walkObjects(root, getBlock)) all.push(`${key}:${size}`)
      return all.join(' ')
    }
  }
}

edits('a file that is overwritten during a deletion is retained as it was last', async () => {
  let races = 1
  const { bucket, edit, contents } = await bucketWith(['f/a', 'f/b', 'fa'], async (racing) => {
    if (races-- > 0) await racing.change([{ key: 'f/a', object: objectOf(2) }])
  })
  const entry = await edit({ path: 'f/' })
  assert.equal([entry.objects, entry.bytes, await contents()], [2, 3, 'fa:1'])
  await restoreEntry(bucket, entry)
  assert.is(await contents(), 'f/a:2 f/b:1 fa:1')
})

edits('nothing is deleted unless it was retained', async () => {
  const { edit, contents } = await bucketWith(['a'], () => Promise.reject(new Error('no space')))
  assert.is(await edit({ path: 'a' }).catch(({ message }) => message), 'no space')
  assert.is(await contents(), 'a:1')
})

edits('a move overwrites nothing, and its undo follows later changes', async () => {
  const { bucket, edit, contents } = await bucketWith(['f/a', 'f/b', 'f/c', 'g/c'])
  const refusal = (path: string, to: string) =>
    edit({ path, to }).then(
      () => '',
      ({ message }) => message
    )
  assert.match(await refusal('f/', 'g/'), '"g/c" exists already')
  assert.match(await refusal('f/', 'f/f/'), 'into itself')
  assert.match(await refusal('f/f/', 'f/'), 'a folder that contains it')
  const entry = await edit({ path: 'f/', to: 'h/' })
  await bucket.change([
    { key: 'h/a', object: objectOf(2) },
    { key: 'f/b', object: objectOf(3) },
    { key: 'h/c' }
  ])
  assert.equal((await restoreEntry(bucket, entry)).skippedKeys, ['f/b', 'f/c'])
  assert.is(await contents(), 'f/a:2 f/b:3 g/c:1 h/b:1')
})

edits('neither a move nor a restore gives a file and a folder one name', async () => {
  const { bucket, edit, contents } = await bucketWith(['a', 'f/a', 'g/a/b', 'x', 'y/z'])
  const refusal = (path: string, to: string) => edit({ path, to }).then(String, ({ message }) => message)
  assert.match(await refusal('a', 'f'), 'it is a folder')
  assert.match(await refusal('f/', 'a/'), 'a part of its path is a file')
  assert.match(await refusal('f/', 'g/'), '"g/a" cannot be created')
  const entry = await edit({ path: 'x' }, { path: 'y/' })
  await bucket.change(['x/new', 'y'].map((key) => ({ key, object: objectOf(2) })))
  assert.equal((await restoreEntry(bucket, entry)).skippedKeys, ['x', 'y/z'])
  assert.is(await contents(), 'a:1 f/a:1 g/a/b:1 x/new:2 y:2')
})

edits('a file that has another ETag than required stays, also if it changes during the edit', async () => {
  const { edit, contents } = await bucketWith(['a'], (racing) =>
    racing.change([{ key: 'a', object: objectOf(2) }])
  )
  const outcome = await edit({ path: 'a', ifMatch: objectOf(1).etag }).catch(({ message }) => message)
  assert.equal([outcome, await contents()], ['"a" has changed.', 'a:2'])
})

edits('a long label is cut between characters', async () => {
  const path = `a${'€'.repeat(300)}`
  const { label } = await (await bucketWith([path])).edit({ path })
  assert.match(label, /^a€+…$/)
  assert.ok(toUtf8(label).length < 256)
})

edits.run()
