/** Reviews of a name's fallbacks, against a model of which states have their copies and which are claimed. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type Availability,
  droppedRoots,
  FALLBACKS_MAX,
  type FallbackPorts,
  type Fallbacks,
  HISTORY_MAX,
  mergedStates,
  type NameState,
  observeRecord,
  type RefRecord,
  reviewFallbacks,
  seeded
} from '../../../src/index.ts'

const stateAt = (sequence: number): NameState => ({ root: Uint8Array.of(sequence >> 8, sequence), sequence })
const sequenceOf = (root: Uint8Array): number => ((root[0] as number) << 8) + (root[1] as number)

/** Newest first. */
const historyOf = (latest: number): number[] =>
  Array.from({ length: Math.min(HISTORY_MAX, latest - 1) }, (_, i) => latest - 1 - i)

/** A name that retains only its latest state, with a collector that releases whatever a review allows. */
class Name {
  latest = 1
  online = 3
  readonly replicated = new Set([1])
  readonly claimed = new Set([1])
  /** The states whose roots are only on offline nodes. */
  readonly asleep = new Set<number>()
  fallbacks: Fallbacks = { states: [] }
  counts = 0

  write({ hasCopies = this.online === 3 } = {}): void {
    this.claimed.add(++this.latest)
    if (hasCopies) this.replicated.add(this.latest)
    const history = historyOf(this.latest).map(stateAt)
    const record = { epoch: 0, sequence: this.latest, history } as RefRecord
    this.fallbacks = observeRecord(this.fallbacks, record, this.availability())
  }

  availability(): Availability {
    const { online } = this
    return { needed: 3, online, writable: online, isAllOnline: online === 3 }
  }

  /** Returns the sequences of the fallbacks. */
  collect(latest = this.latest): number[] {
    const { asleep, claimed, replicated } = this
    const counted = () => this.counts++
    const ports: FallbackPorts = {
      // biome-ignore lint/correctness/useYield: the model answers at once
      *claimOn(root) {
        if (asleep.has(sequenceOf(root))) return 'unknown'
        return claimed.has(sequenceOf(root)) ? 'live' : 'tombstone'
      },
      // biome-ignore lint/correctness/useYield: the model answers at once
      *hasCopies(root) {
        counted()
        return replicated.has(sequenceOf(root))
      }
    }
    const earlier = historyOf(latest).toReversed().map(stateAt)
    const review = { latest: stateAt(latest), earlier, availability: this.availability() }
    this.fallbacks = reviewFallbacks(this.fallbacks, review, ports).next().value as Fallbacks
    const retained = this.fallbacks.states.map(({ sequence }) => sequence)
    for (const one of claimed) if (one < latest && !retained.includes(one)) claimed.delete(one)
    return retained
  }

  restart(): void {
    this.fallbacks = { states: this.fallbacks.states }
  }
}

const fallbacks = suite('fallbacks of a name')

fallbacks('a name whose states get their copies has none, and each state is counted once', () => {
  const name = new Name()
  for (let i = 0; i < 5; i++) {
    name.write()
    assert.equal([name.collect(), name.collect()], [[], []])
  }
  assert.equal([[...name.claimed], name.counts], [[6], 5])
})

fallbacks('a night retains the last replicated state, frees its own, and ends with repair', () => {
  const name = new Name()
  name.online = 1
  for (let i = 0; i < 100; i++) {
    name.write()
    assert.equal(name.collect(), [1, 2])
    if (i === 50) name.restart()
  }
  assert.equal([[...name.claimed], name.counts], [[1, 2, 101], 0])
  name.online = 3
  assert.equal(name.collect(), [1, 2, 101], 'the nodes are back, but repair has not finished')
  name.replicated.add(101)
  assert.equal([name.collect(), [...name.claimed]], [[], [101]])
})

fallbacks('a state that got its copies just before the nodes went offline is retained', () => {
  const name = new Name()
  name.collect()
  name.write()
  name.online = 1
  name.write()
  assert.ok(name.collect().includes(2))
})

fallbacks('a state is retained although no online node knows the claim on its root', () => {
  for (const restarts of [false, true]) {
    const name = new Name()
    name.collect()
    name.write()
    name.collect()
    name.online = 1
    name.asleep.add(2)
    if (restarts) name.restart()
    name.write()
    assert.equal(name.collect(), [2, 3])
  }
})

fallbacks('a burst at night does not push the last replicated states out of sight', () => {
  const name = new Name()
  name.write()
  name.online = 1
  for (let i = 0; i < 3 * HISTORY_MAX; i++) name.write()
  assert.equal(name.collect(), [1, 2, name.latest])
})

fallbacks('where copies lag behind a busy writer, the first fallback follows them', () => {
  const name = new Name()
  for (let i = 0; i < 100; i++) {
    name.write({ hasCopies: false })
    name.replicated.add(Math.max(1, name.latest - 4))
    name.collect()
  }
  assert.equal(name.collect(), [97, 98, 99, 100, 101])
})

fallbacks('a collection for an old record drops none', () => {
  const name = new Name()
  name.online = 1
  name.write()
  name.collect()
  name.restart()
  name.online = 3
  assert.equal(name.collect(1), [1, 2])
})

fallbacks('the lists of two collectors are merged within the limit, and the rest is released', () => {
  const listFrom = (first: number) => Array.from({ length: FALLBACKS_MAX }, (_, i) => stateAt(first + i))
  const lists = [listFrom(1), listFrom(4)]
  const merged = mergedStates(lists)
  assert.is(merged.length, FALLBACKS_MAX)
  assert.equal(droppedRoots(lists, merged).map(sequenceOf), [3, 4, 5])
})

fallbacks('after any writes, outages and restarts, a replicated state is claimed', () => {
  for (let seed = 1; seed <= 300; seed++) {
    const [name, random] = [new Name(), seeded(seed)]
    for (let step = 0; step < 200; step++) {
      const choice = random()
      if (choice < 0.5) name.write({ hasCopies: name.online === 3 && random() < 0.5 })
      else if (choice < 0.6) name.online = 1 + Math.floor(random() * 3)
      else if (choice < 0.65) name.restart()
      else if (choice < 0.7 && name.online === 3) for (const one of name.claimed) name.replicated.add(one)
      // The model has no log of roots, so it reviews before they can leave the history.
      if (choice >= 0.7 || step % HISTORY_MAX === 0) assert.ok(name.collect().length <= FALLBACKS_MAX)
      assert.ok(
        [...name.claimed].some((one) => name.replicated.has(one)),
        `seed ${seed}, step ${step}`
      )
    }
  }
})

fallbacks.run()
