/** A commit that has a majority, but may still be superseded. Real nodes pass that state too quickly. */
import { hash } from 'node:crypto'
import { CairnError, type RefAction, type RefEntry } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { finalRecords } from '../../src/names/final-records.ts'
import type { RefsState } from '../../src/names/ref-state.ts'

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

/** The hash of the final record on a node that knows `local`, and whose quorum reads return `latest`. */
async function finalHash(local: RefEntry, latest: RefEntry | undefined): Promise<string | undefined> {
  const waiting: RefsState['waiting'] = new Map()
  const shell = {
    core: { refs: { table: { stored: new Map([[ID, { entry: local }]]) } } },
    crypto: { sha256: (bytes: Uint8Array) => hash('sha256', bytes, 'buffer') },
    usable() {},
    dispatch(event: { request: number; latest: boolean }) {
      const entry = event.latest ? latest : local
      const request = waiting.get(event.request)
      if (entry === undefined) request?.reject(new CairnError('TOO_FEW_REPLICAS', 'no quorum'))
      else request?.resolve({ entry, quorum: true, begun: [] } as unknown as RefAction)
    }
  }
  const state = { shell, waiting, nextRequest: 1 } as unknown as RefsState
  return (await finalRecords(state, ID))?.best.hash
}

const final = suite('the final record of a name')
const open = entryOf('open', ['a', 'b'])

final('a unanimous record is final without a quorum read', async () => {
  assert.is(await finalHash(entryOf('unanimous', VOTERS), undefined), 'unanimous')
})

final('any other is not final while there is no quorum', async () => {
  assert.is(await finalHash(open, undefined), undefined)
})

final('the record that has superseded it takes its place', async () => {
  assert.is(await finalHash(open, entryOf('later', VOTERS)), 'later')
})

final.run()
