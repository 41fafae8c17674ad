import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { warningsOf } from '../../src/text/warnings.ts'

const shown = (reason: string, fields = {}) =>
  warningsOf({
    verdict: 'healthy',
    reason,
    connection: { type: 'direct', relays: [], message: '' },
    ...fields
  })

test('the reservations of a healthy network are warnings, but sleepers and new blocks are not', () => {
  assert.equal(shown('every block has 3 copies; some changed a moment ago and are being compared'), [])
  assert.equal(shown('every block has 3 copies; asleep: ann; 2 blocks cannot be read until it wakes'), [])
  assert.equal(shown('every block has 3 copies, in 2 zones only; offline: nas'), [
    'Offline: nas.',
    "The copies are in 2 zones only, so one site's failure can take several of them."
  ])
  assert.equal(shown('3 copies need 3 nodes, and 2 are online'), ['3 copies need 3 nodes, and 2 are online.'])
  const connection = { warning: 'vps is the only relay', onlyRelay: 'id' }
  assert.equal(shown('every block has 3 copies', { connection }), ['The node vps is the only relay.'])
})

test.run()
