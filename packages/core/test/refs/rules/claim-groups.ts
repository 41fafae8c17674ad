/** Every interleaving of two nodes that add one state, its removal, and a node that drops entries. */
import { claimGroupName, claimsInGroup, groupEntryStatus, groupOfPin } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { cryptoOf, OWNER } from '../../support/refs.ts'

const test = suite('claim groups')
const GROUP = 'group'

interface World {
  pin: { sequence: number; group: string | undefined }
  /** An entry is the pin's sequence before it joined. */
  group: { sequence: number; entries: number[] }
  /** Per process: its next step, and what it has read. */
  locals: { step: number; pin?: World['pin']; group?: World['group'] }[]
}
type Step = (world: World, local: World['locals'][number]) => unknown

const readPin: Step = ({ pin }, local) => Object.assign(local, { pin })
const readGroup: Step = ({ group }, local) => Object.assign(local, { group })
const setPin =
  (group: string | undefined): Step =>
  (world, { pin }) => {
    if (world.pin.sequence === pin?.sequence) world.pin = { sequence: pin.sequence + 1, group }
  }
const addEntry: Step = (world, { pin }) => {
  world.group = { sequence: world.group.sequence + 1, entries: [...world.group.entries, pin?.sequence ?? 0] }
}
const dropEntries =
  (droppable: readonly string[]): Step =>
  (world, { pin, group }) => {
    if (world.group.sequence !== group?.sequence) return
    const isNeeded = (after: number) => !droppable.includes(groupEntryStatus({ group: GROUP, after }, pin))
    world.group = { sequence: group.sequence + 1, entries: group.entries.filter(isNeeded) }
  }

/** Whether some interleaving leaves a member without an entry. */
function losesState(dropper: readonly Step[]): boolean {
  const joiner = [readPin, addEntry, setPin(GROUP)]
  const programs = [joiner, joiner, [readPin, setPin(undefined)], dropper]
  const start = { pin: { sequence: 0, group: undefined }, group: { sequence: 0, entries: [] } }
  const worlds = new Set([JSON.stringify({ ...start, locals: programs.map(() => ({ step: 0 })) })])
  for (const text of worlds) {
    for (const [i, program] of programs.entries()) {
      const world: World = JSON.parse(text)
      const local = world.locals[i] as World['locals'][number]
      const step = program[local.step++]
      if (step === undefined) continue
      step(world, local)
      if (world.pin.group === GROUP && world.group.entries.length === 0) return true
      worlds.add(JSON.stringify(world))
    }
  }
  return false
}

test('a member always has an entry', () => {
  assert.is(losesState([readGroup, readPin, dropEntries(['released'])]), false)
})

test('it would lose it if a joining entry were dropped', () => {
  assert.is(losesState([readGroup, readPin, dropEntries(['released', 'joining'])]), true)
})

test('a removed pin has left its group, although its metadata still names it', () => {
  const group = claimGroupName('documents', 3, cryptoOf(OWNER).sha256)
  const pin = { sequence: 1, replicas: 3, lifetimeMs: 0, metadata: claimsInGroup(undefined, group) }
  assert.is(groupOfPin({ ...pin, root: Uint8Array.of(1) }), group)
  assert.is(groupOfPin({ ...pin, root: undefined }), undefined)
})

test.run()
