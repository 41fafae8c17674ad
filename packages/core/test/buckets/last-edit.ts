import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Edit, type EditedRef, lastEdit, withEdit } from '../../src/buckets/last-edit.ts'

const edits = suite('last edit')
const PUT: EditedRef = { sequence: 1, root: 'put', history: [], metadata: {} }

/** An update by a writer that copies the metadata. */
function update(from: EditedRef, root: unknown): EditedRef {
  return { ...from, sequence: from.sequence + 1, root, history: [from, ...from.history] }
}

function commit(from: EditedRef, edit: Edit | undefined): EditedRef {
  return { ...update(from, `root ${from.sequence}`), metadata: withEdit(from, from.metadata, edit) }
}

edits('the commits of a step, folds and voter changes are one edit', () => {
  const first = commit(PUT, { timeMs: 5, step: 'a' })
  const second = commit(update(first, first.root), { timeMs: 6, step: 'a' })
  const folded = commit(update(second, second.root), undefined)
  assert.equal(lastEdit(folded), { sequence: 2, timeMs: 6, step: 'a' })
  assert.is(lastEdit(commit(folded, { timeMs: 7, step: 'b' })).sequence, 7)
  assert.is(lastEdit(commit(commit(folded, { timeMs: 7 }), { timeMs: 8 })).sequence, 8)
})

edits('the field is void after another writer has changed the root, even back', () => {
  const deleted = commit(PUT, { timeMs: 5, step: 'a' })
  const replaced = update(deleted, 'other')
  assert.equal(lastEdit(replaced), { sequence: 3, timeMs: 0 })
  assert.equal(lastEdit(update(replaced, deleted.root)), { sequence: 4, timeMs: 0 })
  assert.is(lastEdit(commit(replaced, undefined)).sequence, 3)
})

edits("the field never displaces the user's metadata", () => {
  const metadata = Object.fromEntries(Array.from({ length: 15 }, (_, i) => [`key${i}`, '']))
  assert.equal(withEdit(PUT, metadata, { timeMs: 1 }), metadata)
})

edits.run()
