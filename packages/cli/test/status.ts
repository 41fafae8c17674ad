import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { dagText } from '../src/commands/status.ts'

const status = suite('status of a CID')

const out = { style: (_: string, text: string) => text }
const options = { wanted: 3, repairing: { blocks: 0, bytes: 0 }, bytesByCopies: [0, 0, 0, 0] }

status('content that no node has is not reported as lost, as it may never have been stored', () => {
  const reason = 'no node has it: it was never stored here, or was collected, or is lost'
  const none = {
    ...options,
    verdict: 'lost',
    reason,
    blocks: 1,
    bytes: 0,
    byCopies: [1, 0, 0, 0],
    holders: []
  }
  assert.is(dagText(out, none as never), `NOT HERE  ${reason}`)
})

status('partly missing content is reported as lost, with the holders of the rest', () => {
  const holders = [{ name: 'amber-fox', state: 'alive', blocks: 1 }]
  const part = {
    ...options,
    verdict: 'lost',
    reason: 'one',
    blocks: 2,
    bytes: 9,
    byCopies: [1, 1, 0, 0],
    holders
  }
  assert.match(dagText(out, part as never), /^LOST {2}2 blocks[\s\S]*amber-fox/)
})

status.run()
