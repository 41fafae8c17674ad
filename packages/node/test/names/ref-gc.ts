/** Garbage collection of a name whose last commit has a majority, but may still be superseded. */
import { hash } from 'node:crypto'
import { CairnError, type RefAction, type RefEntry, type RefRecord } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { checkClaims, collectRef } from '../../src/names/ref-gc.ts'
import type { State } from '../../src/names/ref-state.ts'

const ID = 'photos'
const VOTERS = ['a', 'b', 'c']

function entryOf(recordHash: string, votes: readonly string[]): RefEntry {
  const record = {
    id: ID,
    owner: 'o',
    name: 'photos',
    hash: recordHash,
    predecessors: ['p'],
    voters: [VOTERS]
  }
  const best = { record, receipts: new Map(votes.map((voter) => [voter, {}])) }
  return { id: ID, best, rivals: [], forks: [] } as unknown as RefEntry
}

/** A node that knows `local`. Its quorum reads return `latest`, or fail if there is none. */
function nodeWith(local: RefEntry, latest: RefEntry | undefined) {
  const seen = { released: [] as unknown[], failed: [] as unknown[] }
  const waiting: State['waiting'] = new Map()
  const shell = {
    core: { refs: { gc: {}, table: { stored: new Map([[ID, { entry: local }]]) } } },
    crypto: { sha256: (bytes: Uint8Array) => hash('sha256', bytes, 'buffer') },
    usable() {},
    dispatch(event: { type: string; request: number; latest?: boolean; failed?: boolean }) {
      if (event.type === 'ref-collected') return void seen.failed.push(event.failed)
      const entry = event.latest === true ? latest : local
      const request = waiting.get(event.request)
      if (entry === undefined) request?.reject(new CairnError('TOO_FEW_REPLICAS', 'no quorum'))
      else request?.resolve({ entry, quorum: true, begun: [] } as unknown as RefAction)
    }
  }
  const tombstones = { end: async (claims: unknown) => void seen.released.push(claims) }
  const claims = { due: async () => [ID], check: async (by: RefRecord) => void seen.released.push(by.hash) }
  return {
    seen,
    state: { shell: () => shell, tombstones, claims, waiting, nextRequest: 1 } as unknown as State
  }
}

const gc = suite('garbage collection of a name')
const open = entryOf('open', ['a', 'b'])

gc('a unanimous record releases blocks without a quorum read', async () => {
  const { state, seen } = nodeWith(entryOf('unanimous', VOTERS), undefined)
  await checkClaims(state)
  assert.equal(seen.released, ['unanimous'])
})

gc('a record that is not final releases nothing without a quorum, and is retried', async () => {
  const { state, seen } = nodeWith(open, undefined)
  await checkClaims(state)
  await collectRef(state, {
    type: 'collect-ref',
    id: ID,
    record: open.best?.record as RefRecord,
    expired: false
  })
  assert.equal(seen, { released: [], failed: [true] })
})

gc('the record that superseded it decides what is released', async () => {
  const { state, seen } = nodeWith(open, entryOf('later', VOTERS))
  await checkClaims(state)
  assert.equal(seen.released, ['later'])
})

gc('its expiry does not apply to the record that superseded it', async () => {
  const { state, seen } = nodeWith(open, entryOf('later', VOTERS))
  await collectRef(state, {
    type: 'collect-ref',
    id: ID,
    record: open.best?.record as RefRecord,
    expired: true
  })
  assert.equal(seen, { released: [], failed: [true] })
})

gc.run()
