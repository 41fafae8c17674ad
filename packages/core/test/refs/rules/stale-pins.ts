/** The merge of a pin's removal with the updates of the other side of a partition. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { pinMeaningOf } from '../../../src/refs/rules/meaning.ts'
import { encodeField } from '../../../src/refs/rules/metadata.ts'
import { hasDivergedPut, mergePuts } from '../../../src/refs/rules/pin-puts.ts'
import { METADATA_MAX, type RefRecord } from '../../../src/refs/rules/record.ts'
import { isRemovedByFork, isUnseenPut, restating } from '../../../src/refs/rules/stale-pins.ts'

const metadata = { title: 'scans/', created: '1', upload: 'first' }
const pin = { epoch: 0, sequence: 2, root: 'root', metadata }
const removal = { epoch: 0, sequence: 3, metadata }
const restated = { ...pin, epoch: 1, sequence: 3, metadata: restating(pin, metadata) }

const stale = suite('stale pins')

stale('a removal wins only over a repetition of the pin that it has seen', () => {
  assert.ok(isRemovedByFork(restated, [removal]))
  assert.not(isRemovedByFork({ ...restated, metadata }, [removal]), 'a real update')
  assert.not(isRemovedByFork(restated, [{ ...removal, root: 'root' }]), 'no removal')
  assert.not(isRemovedByFork(restated, [{ ...removal, sequence: 2 }]), 'an earlier removal')
  for (const key of Object.keys(metadata))
    assert.not(isRemovedByFork(restated, [{ ...removal, metadata: { ...metadata, [key]: '2' } }]), key)
  const ofRecovery = { ...restated, epoch: 2, metadata: restating({ ...pin, epoch: 1 }, metadata) }
  assert.not(isRemovedByFork(ofRecovery, [removal]), 'a repetition of an update without a quorum')
})

stale('a put is unseen unless a removal has its upload', () => {
  const put = { ...pin, metadata: { ...metadata, upload: 'second' } }
  assert.ok(isUnseenPut(put, [removal, put]))
  assert.not(isUnseenPut(pin, [removal, pin]))
  assert.not(isUnseenPut(put, [removal, put, { ...removal, metadata: put.metadata }]))
  assert.not(isUnseenPut({ ...put, metadata: restating(put, put.metadata) }, [removal]))
})

stale('a removal ends exactly the puts that it lists', () => {
  const withPuts = <T extends { metadata: Record<string, string> }>(record: T, puts: string) => ({
    ...record,
    metadata: { ...record.metadata, puts }
  })
  const removals = [withPuts(removal, '2:b 1:a')]
  for (const puts of ['1:a', '2:b 1:a']) assert.not(isUnseenPut(withPuts(pin, puts), removals), puts)
  for (const puts of ['1:c', '2:c 1:a', '3:c 2:b 1:a']) {
    assert.ok(isUnseenPut(withPuts(pin, puts), removals), puts)
    assert.ok(isUnseenPut(withPuts(restated, puts), removals), puts)
    assert.not(isRemovedByFork(withPuts(restated, puts), removals), puts)
  }
  assert.ok(isUnseenPut(withPuts(pin, '3:c'), [removal]), 'the removal of a pin of an earlier release')
  const puts = Array.from({ length: 40 }, (_, i) => ({ sequence: i + 1, id: 'a' }))
  const [earlier = '', later = ''] = [puts.slice(0, -1), puts].map((some) =>
    encodeField('puts', mergePuts(some) ?? [])
  )
  assert.not(isUnseenPut(withPuts(pin, earlier), [withPuts(removal, later)]), 'a full list')
})

stale('a lower record is a fork if the list of the latest covers its put, but lacks it', () => {
  const record = (value: string) => ({ root: [], metadata: [{ key: 'puts', value }] }) as unknown as RefRecord
  assert.ok(hasDivergedPut(record('1:b'), record('1:a')))
  assert.not(hasDivergedPut(record('1:a'), record('2:b 1:a')))
  for (const puts of ['', '3:b']) assert.not(hasDivergedPut(record('1:a'), record(puts)), 'a dropped list')
})

stale('the field never makes the metadata too long', () => {
  const full = Object.fromEntries(Array.from({ length: METADATA_MAX }, (_, i) => [`key${i}`, '']))
  assert.not(pinMeaningOf(restating(pin, full)).isRestated)
})

stale.run()
