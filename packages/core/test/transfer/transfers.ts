import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  beginTransfer,
  createTransfers,
  dropTransfer,
  type FetchPurpose,
  leaveWindow,
  releaseWindow,
  reserveWindow,
  type Transfer,
  type Transfers
} from '../../src/transfer/transfers.ts'
import { keyIn, peer } from '../support/data.ts'

const FROM = peer(1)

function begun(state: Transfers, purpose: FetchPurpose, sizes: readonly number[]): Transfer {
  for (const bytes of sizes) reserveWindow(state, { from: FROM, purpose, bytes }, 0)
  const keys = new Map(sizes.map((bytes, slot) => [keyIn(slot), bytes]))
  return beginTransfer(state, { from: FROM, purpose, keys }, 0)
}

/** The member's outstanding blocks and reads, and the blocks and bytes in the repair window. */
function taken({ loads, repairing, repairingBytes }: Transfers): number[] {
  const load = loads.get(FROM)
  return [load?.pending ?? 0, load?.reading ?? 0, repairing, repairingBytes]
}

const transfers = suite('transfers')

transfers('reads do not occupy the repair window', () => {
  const state = createTransfers()
  const read = begun(state, 'read', [10, 20])
  assert.equal(taken(state), [2, 2, 0, 0])
  begun(state, 'repair', [1, 2, 3])
  assert.equal(taken(state), [5, 2, 3, 6])
  dropTransfer(state, read)
  assert.equal(taken(state), [3, 0, 3, 6])
})

transfers('each answered block frees its window space, and the last ends the transfer', () => {
  const state = createTransfers()
  const repair = begun(state, 'repair', [10, 20])
  releaseWindow(state, repair, keyIn(0))
  assert.equal([...taken(state), state.transfers.size], [1, 0, 1, 20, 1])
  releaseWindow(state, repair, keyIn(1))
  assert.equal([...taken(state), state.transfers.size], [0, 0, 0, 0, 0])
})

transfers('a late transfer frees its window space exactly once, however it ends', () => {
  for (const end of ['answered', 'dropped']) {
    const state = createTransfers()
    const repair = begun(state, 'repair', [10, 20])
    leaveWindow(state, repair)
    leaveWindow(state, repair)
    assert.equal(taken(state), [2, 0, 0, 0], 'both blocks are still outstanding')
    if (end === 'dropped') dropTransfer(state, repair)
    else for (const key of [...repair.keys.keys()]) releaseWindow(state, repair, key)
    assert.equal([...taken(state), state.transfers.size], [0, 0, 0, 0, 0], end)
  }
})

transfers.run()
