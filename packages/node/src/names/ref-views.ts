/** Conversion of the core's ref state to API types, with node names and CIDs. */
import {
  createLru,
  type Draft,
  encodeRefBody,
  type KnownRef,
  metadataByKey,
  type PeerId,
  type RefAction,
  type RefEntry,
  type RefRecord,
  type RefResult,
  termsOf,
  type UpdateOutcome
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { RefDraft, RefOutcome, RefRecordView, RefUpdate, RefView } from '../api/refs.ts'
import type { Shell } from '../shell/shell.ts'

type RefViewsDeps = Pick<Shell, 'nameOf'>

export function changeOf({ record, forks }: RefAction & { type: 'ref-changed' }) {
  const { owner, name, sequence } = record
  const root = cidOf(record.root)
  return { owner, name, sequence, forks: forks.length, ...(root === undefined ? {} : { root }) }
}

function cidOf(bytes: Uint8Array | undefined): CID | undefined {
  return bytes === undefined ? undefined : sharedCid(bytes)
}

export const rootText = (root: Uint8Array): string => `${CID.decode(root)}`

/** Every request to a bucket views its record, and successive records share all roots but one. */
const decoded = createLru<string, CID>({ max: 1_024 })

function sharedCid(bytes: Uint8Array): CID {
  const key = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1')
  const known = decoded.get(key)
  if (known !== undefined) return known
  const cid = CID.decode(bytes)
  decoded.set(key, cid)
  return cid
}

export function recordView(shell: RefViewsDeps, record: RefRecord): RefRecordView {
  const root = cidOf(record.root)
  return {
    ...termsOf(record),
    ...(root === undefined ? {} : { root }),
    electorate: record.electorate.map((peer) => ({ peer, name: shell.nameOf(peer) })),
    history: record.history.map(({ sequence, root }) => {
      const past = cidOf(root)
      return past === undefined ? { sequence } : { sequence, root: past }
    }),
    metadata: metadataByKey(record.metadata),
    record: record.bytes
  }
}

function receiptsView(shell: RefViewsDeps, receipts: KnownRef['receipts'] | readonly { voter: PeerId }[]) {
  const all = [...receipts.values()] as { voter: PeerId; timeMs: number; bytes: Uint8Array }[]
  return all.map(({ voter, timeMs, bytes }) => {
    return { peer: voter, name: shell.nameOf(voter), timeMs, receipt: bytes }
  })
}

export function viewOf(shell: RefViewsDeps, entry: RefEntry, quorum: boolean): RefView {
  const best = entry.best as KnownRef
  return {
    ...recordView(shell, best.record),
    receipts: receiptsView(shell, best.receipts),
    rivals: entry.rivals.map(({ record }) => recordView(shell, record)),
    forks: entry.forks.map(({ record }) => recordView(shell, record)),
    quorum
  }
}

export function updateOf(shell: RefViewsDeps, result: RefResult & { type: 'acknowledged' }): RefUpdate {
  return { ...recordView(shell, result.record), receipts: receiptsView(shell, result.receipts) }
}

/** A draft as bytes, for a client that verifies and signs it. */
export function draftView(draft: Draft | { type: 'unknown' }): RefDraft {
  switch (draft.type) {
    case 'draft':
      return { type: 'draft', body: encodeRefBody(draft.body), chain: draft.chain.map(chainView) }
    case 'finish':
      return { type: 'finish', record: draft.record.bytes }
    case 'split':
      return { type: 'split', rivals: draft.rivals.map(({ bytes }) => bytes) }
    case 'moved':
      return draft.best === undefined ? { type: 'moved' } : { type: 'moved', best: chainView(draft.best) }
    default:
      return draft
  }
}

function chainView({ record, receipts }: KnownRef): { record: Uint8Array; receipts: Uint8Array[] } {
  return { record: record.bytes, receipts: [...receipts.values()].map(({ bytes }) => bytes) }
}

export function outcomeView(
  shell: RefViewsDeps,
  outcome: UpdateOutcome | { type: 'failed'; reason: string }
): RefOutcome {
  switch (outcome.type) {
    case 'acknowledged':
      return { type: 'acknowledged', receipts: receiptsView(shell, outcome.receipts) }
    case 'refused':
      return { type: 'refused' }
    case 'too-few':
      return { type: 'too-few', silent: outcome.silent.map(shell.nameOf) }
    case 'failed':
      return outcome
  }
}
