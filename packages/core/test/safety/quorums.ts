import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { KnownRef, RefEntry } from '../../src/refs/rules/entry.ts'
import type { RefRecord } from '../../src/refs/rules/record.ts'
import { DIRECTORY_NAME } from '../../src/refs/rules/system-names.ts'
import { refProblems } from '../../src/safety/quorums.ts'
import { peer } from '../support/data.ts'

function problems(voters: number, online: number, more: Partial<RefRecord> = {}, forked = false): string[] {
  const electorate = Array.from({ length: voters }, (_, i) => peer(i))
  const record = { name: 'a', root: Uint8Array.of(1), metadata: [], electorate, ...more } as RefRecord
  const best: KnownRef = { record, receipts: new Map() }
  const entry: RefEntry = { id: '', best, rivals: [], forks: forked ? [best] : [] }
  return refProblems([{ entry }], (id) => electorate.indexOf(id) < online).map(({ problem }) => problem)
}

const quorums = suite('quorums')

quorums('a ref has no quorum unless more than half of its voters are online', () => {
  for (let voters = 1; voters <= 7; voters++) {
    for (let online = 0; online <= voters; online++)
      assert.equal(problems(voters, online), 2 * online > voters ? [] : ['no-quorum'])
  }
})

quorums('pins and removed names need no quorum', () => {
  assert.equal(problems(3, 1, { metadata: [{ key: 'pin', value: '' }] }), [])
  assert.equal(problems(3, 1, { root: undefined }), [])
})

quorums('a removed name is reported once its quorum is gone for good', () => {
  const record = { name: 'a', root: undefined, metadata: [], electorate: [peer(0)] } as unknown as RefRecord
  const entry: RefEntry = { id: '', best: { record, receipts: new Map() }, rivals: [], forks: [] }
  const never = () => false
  assert.is(refProblems([{ entry }], never, () => true).length, 1)
})

quorums(
  'the directory needs a majority of its old registrars too, until the new ones have taken over',
  () => {
    const directory = { name: DIRECTORY_NAME, root: undefined }
    assert.equal(problems(3, 2, { ...directory, voters: [[0, 1, 2].map(peer)] }, true), [])
    assert.equal(problems(3, 2, { ...directory, voters: [[0, 2].map(peer)] }), ['no-quorum'])
  }
)

quorums('a pending proposal needs its own voters too', () => {
  const known = (electorate: number[]): KnownRef => {
    const fields = {
      name: 'a',
      root: Uint8Array.of(1),
      metadata: [],
      voters: [],
      electorate: electorate.map(peer)
    }
    return { record: fields as unknown as RefRecord, receipts: new Map() }
  }
  const entry: RefEntry = { id: '', best: known([0]), rivals: [known([0, 1, 2])], forks: [] }
  assert.equal(refProblems([{ entry }], (id) => id === peer(0))[0]?.offline, [1, 2].map(peer))
})

quorums('a fork is reported although all voters are online', () => {
  assert.equal(problems(3, 3, {}, true), ['fork'])
})

quorums.run()
