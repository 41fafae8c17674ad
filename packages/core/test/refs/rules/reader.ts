import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { emptyEntry, type KnownRef, mergeEntry } from '../../../src/refs/rules/entry.ts'
import { mayAnswer, newRefReader, onQuorumRead } from '../../../src/refs/rules/reader.ts'
import { ids, record, voted } from '../../support/refs.ts'

const readers = suite('readers')
const first = record([record([])])
const second = record([first])
const ALL = ['a', 'b', 'c']

function entryOf(...known: KnownRef[]) {
  const entry = emptyEntry(first.id)
  mergeEntry(entry, known)
  return entry
}

readers('a commit is returned only once it is final', () => {
  assert.is(onQuorumRead(newRefReader(), entryOf(voted(first, ...ALL)), []).type, 'answer')
  const [reader, entry] = [newRefReader(), entryOf(voted(first, 'a', 'b'))]
  assert.equal(onQuorumRead(reader, entry, []), { type: 'confirm', record: first })
  assert.not(mayAnswer(reader, entry))
  assert.is(onQuorumRead(reader, entry, []).type, 'split')
})

readers('a rival that could not be finished is not passed over', () => {
  const [reader, entry] = [newRefReader(), entryOf(voted(first, ...ALL), voted(second, 'a'))]
  assert.equal(onQuorumRead(reader, entry, [second]), { type: 'finish', record: second })
  assert.not(mayAnswer(reader, entry))
  assert.is(onQuorumRead(reader, entry, [second]).type, 'split')
})

readers('later proposals are ignored, unless the voters have changed', () => {
  for (const [electorate, expected] of [
    [first.electorate, 'answer'],
    [ids('d', 'e', 'f'), 'finish']
  ] as const) {
    const [reader, next] = [newRefReader(), record([first], { electorate: [...electorate] })]
    onQuorumRead(reader, entryOf(voted(first, ...ALL), voted(next, 'a')), [next])
    const later = record([next])
    assert.is(onQuorumRead(reader, entryOf(voted(next, ...ALL), voted(later)), [later]).type, expected)
  }
})

readers.run()
