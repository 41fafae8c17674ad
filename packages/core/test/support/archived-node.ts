/** Test harness for the archive: one node, whose checkpoints and scans happen when a test says so. */
import { type ArchivePage, type ArchiveQuery, encodeFields, type RefBody, type RefWrite } from '@cairn/core'
import { setClock } from '../../src/refs/expiry.ts'
import { createRefs, onRefEvent, onRefMessage, refsTick } from '../../src/refs/refs.ts'
import { writeEntry } from '../../src/refs/rules/entry.ts'
import { metadataEntries } from '../../src/refs/rules/metadata.ts'
import type { RefRecord } from '../../src/refs/rules/record.ts'
import type { RefAction, RefContext, RefEvent } from '../../src/refs/state.ts'
import { holdersOf, peer } from './data.ts'
import { cryptoOf, NETWORK, OWNER, record, voted } from './refs.ts'

const VOTERS = [peer(0), peer(1), peer(2)]
const TICK_MS = 2_000

export function pin(
  name: string,
  more: Partial<RefBody> = {},
  follows: readonly RefRecord[] = []
): RefRecord {
  const metadata = metadataEntries(encodeFields({ pin: true }))
  return record(follows, { name, electorate: VOTERS, metadata, keep: 0, ...more })
}

export function removalOf(last: RefRecord): RefRecord {
  const { name, metadata, sequence, root } = last
  return record([last], {
    name,
    metadata,
    electorate: VOTERS,
    root: undefined,
    history: [{ sequence, root }]
  })
}

export const named = (name: string): RefRecord => record([], { name, electorate: VOTERS })

function scan(rows: ReadonlyMap<string, RefWrite>, query: ArchiveQuery): ArchivePage {
  const { keys, after = '', through = 'g', limit } = query
  const refs = [...rows.values()]
    .filter(
      ({ id, row }) => id > after && id <= through && (keys?.some((key) => row?.keys.includes(key)) ?? true)
    )
    .map(({ id, row }) => ({ id, hash: row?.hash as string }))
    .sort((a, b) => (a.id < b.id ? -1 : 1))
  return { refs: refs.slice(0, limit), next: refs[limit - 1]?.id }
}

/** Peer 0 of three. */
export function archivedNode(cacheMax: number) {
  const rows = new Map<string, RefWrite>()
  const state = { nowMs: 0, isAvailable: true, hasOlderPeer: false, holdsScans: false }
  const port = {
    read(id: string) {
      const { bytes, row } = (state.isAvailable && rows.get(id)) || {}
      return bytes && row && { bytes, digest: row.digest, dueMs: row.dueMs }
    },
    isAvailable: () => state.isAvailable,
    isEmpty: () => rows.size === 0
  }
  const options = { network: NETWORK, boot: 1, start: '0'.repeat(16), states: [], shared: OWNER }
  const table = { self: peer(0), crypto: cryptoOf(peer(0)), replicas: 3, cacheMax }
  const refs = createRefs({ ...options, archive: { port, loaded: [] } }, table, 0)
  setClock(refs.gc, 1, 0)
  const holders = holdersOf(3)
  const context = (): RefContext => ({
    holders,
    nowMs: state.nowMs,
    isIsolated: false,
    isStarting: false,
    hasArchive: () => !state.hasOlderPeer
  })
  const reported: RefAction[] = []
  const unwritten: RefWrite[] = []
  const heldScans: RefEvent[] = []
  const dispatch = (event: RefEvent): void => perform(onRefEvent(refs, context(), event))
  const perform = (actions: readonly RefAction[]): void => {
    for (const action of actions) {
      if (action.type === 'persist-ref') unwritten.push(action)
      else if (action.type !== 'scan-archive') reported.push(action)
      else {
        const event = {
          type: 'ref-archive-scanned',
          token: action.token,
          result: scan(rows, action.query)
        } as const
        if (state.holdsScans) heldScans.push(event)
        else dispatch(event)
      }
    }
  }
  const checkpoint = (): void => {
    for (const write of unwritten.splice(0)) {
      if (write.row === undefined) rows.delete(write.id)
      else rows.set(write.id, write)
      dispatch({ type: 'ref-archived', token: write.token })
    }
  }
  return {
    refs,
    rows,
    state,
    holders,
    reported,
    context,
    dispatch,
    /** Receives a record that all its voters have committed. */
    learn(one: RefRecord): void {
      const entry = writeEntry({ id: one.id, best: voted(one, ...VOTERS), rivals: [], forks: [] })
      perform(onRefMessage(refs, context(), peer(1), { type: 'ref-push', token: undefined, entry }))
    },
    pass(ms: number, { writes = true } = {}): void {
      for (const endMs = state.nowMs + ms; state.nowMs < endMs;) {
        if (writes) checkpoint()
        state.nowMs += TICK_MS
        perform(refsTick(refs, context()))
      }
    },
    finishScans(): void {
      state.holdsScans = false
      for (const event of heldScans.splice(0)) dispatch(event)
    }
  }
}
