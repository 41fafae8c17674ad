/** The merge of a pin's removal with the updates of the other side of a partition. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { METADATA_MAX } from '../../../src/refs/rules/record.ts'
import { isRemovedByFork, isRestated, isUnseenPut, restating } from '../../../src/refs/rules/stale-pins.ts'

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

stale('the mark never makes the metadata too long', () => {
  const full = Object.fromEntries(Array.from({ length: METADATA_MAX }, (_, i) => [`key${i}`, '']))
  assert.not(isRestated({ metadata: restating(pin, full) }))
})

stale.run()
