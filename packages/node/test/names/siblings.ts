/** The choice of the key that signs a new name. */
import type { PeerId } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type SiblingNamesDeps, withSiblingNames } from '../../src/names/siblings.ts'
import type { Siblings } from '../../src/shell/people.ts'
import type { RefName } from '../../src/shell/reads.ts'

const [SELF, SIBLING] = ['self', 'sibling'] as [PeerId, PeerId]

/** A node among friends that finds the sibling, which has a name, only when it searches. */
function nodeWithUnknownSibling() {
  const seen = { searches: 0, signers: [] as (PeerId | undefined)[] }
  const read = ({ owner }: RefName) => (owner === SIBLING ? { owner, root: 'root' } : undefined)
  const refs = {
    local: read,
    get: async (ref: RefName) => read(ref),
    set: async (_name: string, _request: object, by?: { id: PeerId }) => seen.signers.push(by?.id)
  }
  const siblings = {
    signers: () => (seen.searches > 0 ? [{ id: SIBLING }] : [])
  }
  const siblingSearch = { searchUnlessRecent: async () => seen.searches++ }
  const shell = { id: SELF, network: { personal: true }, refs, siblingSearch }
  return {
    seen,
    names: withSiblingNames(shell as unknown as SiblingNamesDeps, siblings as unknown as Siblings)
  }
}

test('among friends a node searches for siblings before a creation, but not before an update', async () => {
  const { seen, names } = nodeWithUnknownSibling()
  for (const _ of ['new to this node', 'known']) await names.set('notes', { root: 'same' })
  assert.equal(seen, { searches: 1, signers: [SIBLING, SIBLING] })
})

test.run()
