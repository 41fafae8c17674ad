/** Crashes and faults at every step of a move, and calls that run during one. */
// limit: 120 s
import type { BlockKey } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Disks } from '../../src/disks/disks.ts'
import { TWO } from '../conformance/samples.ts'
import { entry } from '../scratch.ts'
import { contentOf, expectStates, fill, follow, type Rig, withRig } from './rig.ts'

const moves = suite('slot moves')

interface Context {
  names: string[]
  begin(disks: Disks, rig: Rig): Promise<unknown>
  states: string[]
}

const CONTEXTS: Record<string, Context> = {
  'a drain': {
    names: ['a', 'b'],
    begin: (disks, rig) => disks.drain(rig.path('a')),
    states: ['drained', 'ok']
  },
  'the addition of a second disk': {
    names: [],
    begin: (disks, rig) => disks.add(rig.spec('a')),
    states: ['ok', 'ok']
  }
}

/** Runs a scene in which every write from number `last` on fails. False if it has fewer. */
async function crashAt(last: number, { names, begin, states }: Context, rig: Rig): Promise<boolean> {
  let disks = await rig.start(names)
  const keys = await fill(disks.store)
  const before = { content: await contentOf(disks.store, keys), view: await follow(disks.store) }
  const { blocks } = disks.store.usage()
  const crash = new Error('crashed')
  let steps = 0
  rig.step = async (name) => {
    if (name.startsWith('before') && ++steps >= last) throw crash
  }
  const crashed = (cause: unknown): void => assert.is(cause, crash)
  await begin(disks, rig).catch(crashed)
  await disks.moved()
  await rig.stop().catch(crashed)
  // The mover waits at its first write, so the first check sees what the crash left.
  const checked = Promise.withResolvers<void>()
  rig.step = async (name) => (name.endsWith('save') ? undefined : checked.promise)
  try {
    disks = await rig.start()
    assert.equal(await contentOf(disks.store, keys), before.content, `after a crash at step ${last}`)
  } finally {
    checked.resolve()
  }
  const view = await follow(disks.store)
  await begin(disks, rig)
  await disks.moved()
  expectStates(disks, states)
  assert.equal(await contentOf(disks.store, keys), before.content, `after resuming from step ${last}`)
  assert.equal(await follow(disks.store, view), before.view)
  assert.is(disks.store.usage().blocks, blocks, 'no block is left on two disks')
  assert.ok(disks.list().every(({ state, blocks }) => state === 'drained' || blocks > 0))
  return steps >= last
}

for (const [name, context] of Object.entries(CONTEXTS)) {
  moves(`${name} loses nothing in a crash at any step, and completes afterwards`, async () => {
    let last = 0
    for (let hasCrashed = true; hasCrashed;) {
      await withRig(async (rig) => {
        hasCrashed = await crashAt(++last, context, rig)
      })
    }
    assert.ok(last > 4, `only ${last} steps`)
  })
}

for (const step of ['before put', 'after put', 'before delete']) {
  moves(`a destination that is unmounted ${step} leaves the blocks on the source`, () =>
    withRig(async (rig) => {
      const disks = await rig.start(['a'])
      const keys = await fill(disks.store)
      const before = await contentOf(disks.store, keys)
      rig.step = async (name) => {
        if (name !== step) return
        rig.step = async () => undefined
        await rig.unmount('b')
        await disks.check()
      }
      await disks.add(rig.spec('b'))
      await disks.moved()
      expectStates(disks, ['ok', 'missing'])
      // Once the originals are being deleted, the blocks are the missing disk's own.
      if (step !== 'before delete') assert.equal(await contentOf(disks.store, keys), before)
      await rig.mount('b')
      await disks.check()
      await disks.moved()
      assert.equal(await contentOf(disks.store, keys), before)
      assert.is(disks.store.usage().blocks, 50)
    })
  )
}

moves('reads continue during a move, and writes to its slots take effect after it, in order', () =>
  withRig(async (rig) => {
    const disks = await rig.start(['a', 'b'])
    const { store } = disks
    const old = Array.from({ length: 40 }, (_, i) => entry(i + 1))
    const added = Array.from({ length: 40 }, (_, i) => entry(i + 101))
    const keysOf = (some: { key: BlockKey }[]): BlockKey[] => some.map(({ key }) => key)
    await store.put(old)
    const writes: Promise<void>[] = []
    let readDuring = 0
    rig.step = async (name) => {
      if (name !== 'after put' || writes.length > 0) return
      writes.push(Promise.resolve())
      readDuring = (await store.getMany(keysOf(old))).filter((bytes) => bytes !== undefined).length
      writes.push(
        store.delete(keysOf(old.slice(0, 20))),
        store.put(added),
        store.delete(keysOf(added.slice(0, 20)))
      )
      writes.push(
        store.put([...old.slice(20), ...added.slice(20)].map(({ key }) => ({ key, claims: [TWO] })))
      )
    }
    await disks.drain(rig.path('a'))
    await disks.moved()
    await Promise.all(writes)
    expectStates(disks, ['drained', 'ok'])
    assert.is(readDuring, 40)
    for (const some of [old, added]) {
      const claims = (await store.heads(keysOf(some))).map((head) => head?.claims.length)
      assert.equal(claims, [...Array(20).fill(undefined), ...Array(20).fill(2)])
    }
  })
)

moves('a drain that begins during a rebalance is not reported as stuck', () =>
  withRig(async (rig) => {
    const disks = await rig.start(['a'])
    await fill(disks.store)
    const problems = new Set<string | undefined>()
    let isDraining = false
    rig.step = async (name) => {
      problems.add(disks.list()[0]?.problem)
      if (name !== 'before delete' || isDraining) return
      isDraining = true
      await disks.drain(rig.path('a'))
    }
    await disks.add(rig.spec('b'))
    await disks.moved()
    expectStates(disks, ['drained', 'ok'])
    assert.equal([...problems], [undefined])
  })
)

moves.run()
