import { cidOf } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Change } from '../../src/api/buckets.ts'
import {
  type Batch,
  CONDITIONAL_CALLERS_MAX,
  madeBefore,
  newBatch,
  notesWith,
  type Outcome
} from '../../src/buckets/batch.ts'
import { decodeBatch, decodeOutcome, encodeBatch, encodeOutcome } from '../../src/buckets/codec.ts'
import { codeOf } from '../support/peers.ts'

const batches = suite('batches')

const REFUSED = new CairnError('PRECONDITION_FAILED', 'no', { hint: 'read it again' })
const free: Change[] = [{ key: 'a' }]
const bound: Change[] = [{ key: 'b', ifNoneMatch: '*' }]
const codes = (outcome: Outcome | undefined) => outcome?.map((error) => error?.code)

batches('the notes of a name tell which callers of a batch were refused', () => {
  const batch = newBatch([free, bound, free, bound, bound])
  const outcome = [undefined, REFUSED, undefined, undefined, REFUSED]
  const other = newBatch([bound])
  const notes = notesWith(notesWith(undefined, [{ batch, outcome }]), [
    { batch: other, outcome: [undefined] }
  ])
  assert.equal(codes(madeBefore(notes, batch)), codes(outcome))
  assert.equal(codes(madeBefore(notes, other)), [undefined])
  assert.is(madeBefore(notes, newBatch([free])), undefined)
  assert.is(madeBefore(undefined, batch), undefined)
})

batches('the latest are noted, and never more than a value of metadata may have', () => {
  const all: Batch[] = []
  let notes = ''
  for (let i = 0; i < 200; i++) {
    const batch = newBatch(Array.from({ length: CONDITIONAL_CALLERS_MAX }, () => bound))
    all.unshift(batch)
    const refused = batch.callers.map(() => (i % 2 === 0 ? REFUSED : undefined))
    notes = notesWith(notes, [{ batch, outcome: refused }])
    assert.ok(notes.length <= 512)
  }
  const known = all.findIndex((batch) => madeBefore(notes, batch) === undefined)
  assert.ok(known > 20, `${known}`)
  assert.ok(all.slice(known).every((batch) => madeBefore(notes, batch) === undefined))
})

batches('a batch and its outcome are what they were after their way to another member', async () => {
  const object = {
    size: 5,
    etag: `${'a'.repeat(32)}-2`,
    modifiedMs: 1,
    type: 'text/plain',
    metadata: { a: 'ä' }
  }
  const cid = cidOf(Uint8Array.of(1))
  const batch = newBatch([[{ key: 'k', object: { cid, ...object }, ifMatch: 'x' }, { key: '\0/…' }], free])
  const { name, batch: back } = decodeBatch(encodeBatch('photos', batch))
  assert.is(name, 'photos')
  assert.is(back.id, batch.id)
  const [[first, second] = [], ...rest] = back.callers
  assert.is(`${first?.object?.cid}`, `${cid}`)
  assert.equal(
    { ...first, object: { ...first?.object, cid: '' } },
    { key: 'k', ifMatch: 'x', object: { cid: '', ...object } }
  )
  assert.equal([[second], ...rest], [[{ key: '\0/…' }], free])
  const [made, refused] = decodeOutcome(encodeOutcome([undefined, REFUSED]))
  assert.is(made, undefined)
  assert.equal(refused?.toJSON(), REFUSED.toJSON())
  const failed = async () => decodeOutcome(encodeOutcome(new CairnError('NOT_FOUND', 'no bucket')))
  assert.is(await codeOf(failed()), 'NOT_FOUND')
  assert.is(
    await codeOf((async () => decodeBatch(encodeBatch('photos', newBatch([[{ key: '' }]]))))()),
    'BAD_NAME'
  )
})

batches.run()
