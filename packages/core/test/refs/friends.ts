import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../../src/base/block.ts'
import type { Member } from '../../src/membership/member.ts'
import { applyMember, createHolders, removeExpiredMembers } from '../../src/placement/holders.ts'
import {
  type FriendsView,
  friendsConfiguration,
  maintainsVoters,
  needsFriendsConfiguration,
  recordDowntime,
  restoreDowntime,
  serversOf,
  withDowntime
} from '../../src/refs/friends.ts'
import { createNodeRoster, updateRoster } from '../../src/refs/roster.ts'
import type { RefMetadata } from '../../src/refs/rules/record.ts'
import type { RefTable } from '../../src/refs/table.ts'

const NODES = ['ann', 'server', 'bob', 'cat', 'dan'] as PeerId[]
const [ANN, SERVER, BOB, CAT, DAN] = NODES as [PeerId, PeerId, PeerId, PeerId, PeerId]
const HOUR_MS = 3_600_000
const REFS = Array.from({ length: 16 }, (_, i) => ({ id: i.toString(16).repeat(64), owner: ANN }))
const [REF] = REFS as [(typeof REFS)[number]]

function setState(view: FriendsView, ids: readonly PeerId[], state: Member['state'], capacity = 2 ** 30) {
  for (const id of ids) {
    const member = { id, state, capacity, full: false } as Member
    applyMember(view.holders, member, 0)
    updateRoster(view.friends.roster, member)
  }
}

/** Ann's view of five online nodes. */
function viewWith(dialable: readonly PeerId[]): FriendsView {
  const isDialable = (peer: PeerId) => dialable.includes(peer)
  const view = {
    friends: { roster: createNodeRoster(), downtimeMs: new Map(), isDialable },
    table: { self: ANN, persons: new Map() } as RefTable,
    holders: createHolders(HOUR_MS)
  }
  setState(view, NODES, 'alive')
  return view
}

const isDue = (view: FriendsView, electorate: PeerId[], terms = {}) =>
  needsFriendsConfiguration(view, { ...REF, name: 'a', electorate, lifetimeMs: 0, metadata: [], ...terms })

const friends = suite('voters among friends')

friends('in a new network where all can be dialled, the inviter is taken for the server', () => {
  const open = viewWith(NODES)
  const view = { ...open, friends: { ...open.friends, inviter: SERVER } }
  for (const ref of REFS) assert.is(friendsConfiguration(view, ref)[1], SERVER)
  view.friends.downtimeMs.set(SERVER, HOUR_MS)
  assert.not(friendsConfiguration(view, REF).includes(SERVER), 'observed downtime outweighs it')
})

friends('the owner and the server vote in every slot, with a third node even if it is offline', () => {
  const view = viewWith([SERVER])
  for (const asleep of [[], [BOB, CAT, DAN]]) {
    setState(view, asleep, 'dead')
    removeExpiredMembers(view.holders, 1_000 * HOUR_MS)
    for (const ref of REFS) {
      const voters = friendsConfiguration(view, ref)
      assert.equal([voters.length, ...voters.slice(0, 2)], [3, ANN, SERVER])
      assert.not(isDue(view, voters))
    }
  }
})

friends('of several dialable nodes, the server offers no space, or else was offline the least', () => {
  const view = viewWith(NODES)
  setState(view, [BOB, CAT, DAN], 'dead')
  recordDowntime(view, HOUR_MS)
  const stored = withDowntime(
    view.friends,
    NODES.map((id) => ({ id, addresses: [] }))
  )
  const restarted = viewWith(NODES)
  assert.not(isDue(restarted, [ANN, BOB, CAT]), 'equal nodes keep their votes')
  restoreDowntime(restarted.friends, stored)
  assert.equal(serversOf(restarted), [SERVER])
  assert.ok(isDue(restarted, [ANN, BOB, CAT]))
  setState(restarted, [DAN], 'alive', 0)
  assert.equal(serversOf(restarted), [DAN])
})

friends('a restarting server keeps its vote, and a majority is online', () => {
  const view = viewWith([SERVER])
  setState(view, [SERVER], 'dead')
  assert.equal(friendsConfiguration(view, REF, [ANN, SERVER, BOB]), [ANN, BOB, SERVER])
  assert.not(isDue(view, [ANN, SERVER, BOB]))
  setState(view, [BOB, CAT, DAN], 'dead')
  assert.equal(friendsConfiguration(view, REF), [ANN])
})

friends('other voters are replaced, unless that needs sleeping nodes or restarts a lifetime', () => {
  const view = viewWith([SERVER])
  for (const voters of [[SERVER, BOB, CAT], [ANN, BOB, CAT], [ANN, SERVER], NODES])
    assert.ok(isDue(view, voters))
  assert.not(isDue(view, [ANN, BOB, CAT], { lifetimeMs: HOUR_MS }))
  setState(view, [BOB, CAT], 'dead')
  assert.not(isDue(view, [ANN, BOB, CAT]))
  assert.ok(isDue(view, [ANN, SERVER, BOB]))
  assert.not(isDue(view, [ANN, SERVER, BOB], { metadata: [{ key: 'pin', value: '1' }] }))
})

friends('two machines of one person that update a name both vote on it', () => {
  const view = viewWith([SERVER])
  view.table.persons.set(ANN, [ANN, DAN])
  assert.equal(friendsConfiguration(view, { ...REF, owner: DAN }, [DAN, SERVER, BOB]), [ANN, SERVER, DAN])
  setState(view, [DAN], 'dead')
  assert.equal(friendsConfiguration(view, REF, [DAN, SERVER, ANN]), [ANN, SERVER, DAN])
})

friends('a replacement gives no vote to the machine that it replaces', () => {
  const view = viewWith([SERVER])
  view.table.persons.set(ANN, [ANN, DAN])
  setState(view, [BOB, CAT, DAN], 'dead')
  for (const { id } of REFS)
    assert.not(friendsConfiguration(view, { id, owner: DAN }, [DAN, SERVER, BOB]).includes(DAN))
})

friends('the names of a machine that is gone fall to one of its siblings', () => {
  const view = viewWith([SERVER])
  view.table.persons.set(ANN, [ANN, CAT, DAN])
  const maintains = (owner: PeerId, electorate: PeerId[], metadata: RefMetadata = []) =>
    maintainsVoters(view, { owner, name: 'a', electorate, metadata })
  setState(view, [BOB, DAN], 'dead')
  assert.not(maintains(DAN, [DAN, SERVER, BOB]), 'it may only be asleep')
  removeExpiredMembers(view.holders, 1_000 * HOUR_MS)
  assert.ok(maintains(DAN, [DAN, SERVER, BOB]))
  assert.not(maintains(DAN, [CAT, SERVER, BOB]), 'another sibling has taken over')
  assert.not(maintains(DAN, [DAN, SERVER, BOB], [{ key: 'pin', value: '1' }]))
  assert.not(maintains(BOB, [BOB, SERVER, ANN]), 'it has no key of a friend')
})

friends.run()
