import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../../src/base/block.ts'
import { MEMBER_LIMITS } from '../../src/base/limits.ts'
import type { Member, MemberState } from '../../src/membership/member.ts'
import { levelOfVersion } from '../../src/membership/protocol-level.ts'
import type { Table } from '../../src/membership/table.ts'
import { allNodesSupport, withFeatures, withoutFeatures } from '../../src/refs/features.ts'
import { createNodeRoster, restoreRoster, updateRoster } from '../../src/refs/roster.ts'

const features = suite('feature negotiation')

const NEW = withFeatures('0.4.0')
const OLD = '0.2.0+drnxi'

function networkOf(...nodes: [version: string, state: MemberState][]) {
  const roster = createNodeRoster()
  const members = nodes.map(([version, state], i) => ({ id: `${i}`, version, state, capacity: 1 }) as Member)
  for (const member of members) updateRoster(roster, member)
  const known = new Map(members.map((member) => [member.id, { member }]))
  return { refs: { roster }, membership: { table: { known } as unknown as Table } }
}

features('one older node holds a feature back until it has left', () => {
  const beside = (...node: [string, MemberState]) =>
    allNodesSupport(networkOf([NEW, 'alive'], node), 'lost-objects')
  assert.ok(beside(NEW, 'alive') && beside(NEW, 'dead') && beside(OLD, 'left'))
  for (const state of ['alive', 'dead', 'leaving'] as const) assert.not(beside(OLD, state), state)
  assert.not(beside('0.2.0', 'alive'))
})

features('a node that is only remembered, or a network without a roster, has no features', () => {
  const network = networkOf([NEW, 'alive'])
  assert.not(allNodesSupport({ ...network, refs: { roster: undefined } }, 'lost-objects'))
  restoreRoster(network.refs.roster, [{ id: 'away' as PeerId, addresses: [] }], 1)
  assert.not(allNodesSupport(network, 'lost-objects'))
})

features('the gossiped version fits its field, and users see the release', () => {
  assert.ok(withFeatures('0.9.9').length <= MEMBER_LIMITS.versionChars)
  assert.equal([NEW, '0.1.0'].map(withoutFeatures), ['0.4.0', '0.1.0'])
})

features('the gossiped version ends with the level', () => {
  assert.is(NEW, '0.4.0+drnxivgbfhplz4')
  assert.equal(['0.1.0', OLD, '0.3.0+drnxivgbfhplz', NEW, '1.0.0+f12'].map(levelOfVersion), [1, 2, 3, 4, 12])
})

features.run()
