// limit: 180 s
import { decode, encode, encodeFields, type FieldChanges, metadataEntries } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { emptyEntry, mergeEntry } from '../../../src/refs/rules/entry.ts'
import { dotText, goneSetCodec, goneSetOf, isGone, RUN_PUTS_MAX } from '../../../src/refs/rules/gone-set.ts'
import { isDroppable, isVoid, pruneEntry } from '../../../src/refs/rules/void-pins.ts'
import { pin, removalOf } from '../../support/archived-node.ts'
import { type BUGS, exploreDrops, type Scope } from '../../support/dropping.ts'
import { voted } from '../../support/refs.ts'

const NAME = `bafk${'a'.repeat(55)}`
const dot = (counter: number) => ({ run: 'ab'.repeat(7), counter })
const putOf = (counter: number) => ({ sequence: counter + 1, id: dotText(dot(counter)) })
const fields = (more: FieldChanges = {}) => ({
  metadata: metadataEntries(encodeFields({ pin: true, uploads: ['1'.repeat(64)], puts: [putOf(0)], ...more }))
})

const rules = suite('void pins')

rules('a put costs one bit, in whatever order pins are dropped', () => {
  const gone = goneSetOf(Array.from({ length: RUN_PUTS_MAX / 2 }, (_, i) => dot(2 * i + 1)))
  const bytes = encode(goneSetCodec, gone)
  assert.ok(bytes.length < RUN_PUTS_MAX / 8 + 16)
  const read = decode(goneSetCodec, bytes)
  assert.equal(
    [0, 1, RUN_PUTS_MAX - 2, RUN_PUTS_MAX - 1].map((i) => isGone(read, dot(i))),
    [false, true, false, true]
  )
})

rules('a removal stays unless it lists all puts as dots, and its ref has had no claims or forks', () => {
  const mayDrop = (more: FieldChanges) => isDroppable(removalOf(pin(NAME, fields(more))))
  assert.ok(mayDrop({}))
  assert.not(isDroppable(pin(NAME, fields())))
  const kept: FieldChanges[] = [
    { puts: undefined },
    { puts: [putOf(1), { sequence: 1, id: '0badcafe' }] },
    { puts: [putOf(1)] },
    { puts: Array.from({ length: 16 }, (_, i) => putOf(i)) },
    { uploads: undefined },
    { hasOwnClaims: true },
    { resolvedForks: [{ type: 'record', hashPrefix: '0'.repeat(16) }] }
  ]
  assert.equal(kept.filter(mayDrop), [])
})

rules('a name with a copy of the metadata of a pin is neither dropped nor void', () => {
  const copy = pin('photos', fields())
  assert.not(isDroppable(removalOf(copy)) || isVoid(goneSetOf([dot(0)]), copy))
})

rules('a void removal stays while the proposal of a new put follows it', () => {
  const removal = removalOf(pin(NAME, fields()))
  const next = pin(NAME, fields({ puts: [putOf(2), putOf(0)] }), [removal])
  const prunedWith = (...others: (typeof next)[]) => {
    const entry = emptyEntry(removal.id)
    mergeEntry(entry, [voted(removal, ...removal.electorate), ...others.map((one) => voted(one))])
    return pruneEntry(goneSetOf([dot(0)]), entry)
  }
  assert.equal([prunedWith(), prunedWith(next)], [[removal], []])
})

rules.run()

const every = suite('every history of a pin')

const SCOPES: readonly Scope[] = [
  { nodes: 2, puts: 2, faults: 1 },
  { nodes: 3, puts: 1, faults: 1 },
  { nodes: 2, puts: 2, faults: 0, hasOwnClaims: true }
]
for (const scope of SCOPES) {
  every(`undoes no removal and loses no put: ${JSON.stringify(scope)}`, () => {
    const { states, withBits, violation } = exploreDrops(scope)
    assert.equal(violation, undefined)
    assert.ok(withBits > 100, `${states} states, ${withBits} of them after a drop`)
  })
}

const VIOLATIONS: Record<(typeof BUGS)[number], string> = {
  'no bit': 'a removal is undone',
  'bit before the claims end': 'a void record has claims that never end',
  'dot used again after a restore': 'a put is lost',
  'one gone put makes a record void': 'a put is lost',
  'put relies on earlier claims': 'a pin has no claims',
  'own claims are dropped': 'new claims would lose against tombstones'
}
for (const [bug, expected] of Object.entries(VIOLATIONS) as [(typeof BUGS)[number], string][]) {
  every(`finds the deliberate bug: ${bug}`, () => {
    const faults = bug === 'dot used again after a restore' ? 1 : 0
    const scope = { nodes: 2, puts: 2, faults, hasOwnClaims: bug === 'own claims are dropped', bug }
    assert.is(exploreDrops(scope).violation?.at(-1), expected)
  })
}

every.run()
