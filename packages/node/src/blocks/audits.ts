/**
 * Disk I/O for storage audits: reads, verifies and hashes ranges of a local replica, or of any replica to
 * check a peer's signed proof. Reports faults to event listeners.
 */
import { randomBytes, randomInt } from 'node:crypto'
import { cidOfKey } from '@cairn/blocks'
import {
  type BlockKey,
  CairnError,
  type CoreAction,
  NONCE_BYTES,
  type PeerId,
  proveRange,
  type Range,
  rangeOf
} from '@cairn/core'
import type { AuditState } from '../api/node.ts'
import { asCairnError, attempt } from '../base/errors.ts'
import { monotonicMs } from '../shell/loop.ts'
import type { Shell } from '../shell/shell.ts'

type AuditsDeps = Pick<
  Shell,
  'crypto' | 'core' | 'store' | 'reads' | 'events' | 'dispatch' | 'nameOf' | 'log'
>

type Of<T extends CoreAction['type']> = Extract<CoreAction, { type: T }>

/** Builds a challenge from verified local replicas: a nonce, a range per block, and the expected answer. */
export async function makeChallenge(shell: AuditsDeps, action: Of<'make-challenge'>): Promise<void> {
  const { token, holder } = action
  const nonce = randomBytes(NONCE_BYTES)
  const items: (Range & { digest: Uint8Array | undefined })[] = []
  for (const { key, size } of action.items) {
    const bytes = await own(shell, key)
    const range = rangeOf(key, bytes?.length ?? size, randomFraction())
    const digest = bytes && proveRange({ nonce, holder, ...range }, bytes, shell.crypto.sha256)
    items.push({ ...range, digest })
  }
  shell.dispatch({ type: 'challenge-made', token, nonce, items })
}

/** Position of a challenged range. The audited node cannot predict it. */
export function randomFraction(): number {
  return randomInt(2 ** 32) / 2 ** 32
}

export async function prove(shell: AuditsDeps, action: Of<'prove'>): Promise<void> {
  const { token, holder, nonce, items, anywhere } = action
  const digests: (Uint8Array | undefined)[] = []
  for (const item of items) {
    const bytes = anywhere ? await readFromAnyNode(shell, item.key) : await own(shell, item.key)
    digests.push(bytes && proveRange({ nonce, holder, ...item }, bytes, shell.crypto.sha256))
  }
  shell.dispatch({ type: 'proved', token, digests })
}

/** The store verifies the copy. If the disk can't be read, the answer is that there is none. */
async function own(shell: AuditsDeps, key: BlockKey): Promise<Uint8Array | undefined> {
  const what = `cannot read ${cidOfKey(key, 'raw')} for another node's audit`
  return attempt(shell, what, () => shell.store.get(key))
}

async function readFromAnyNode(shell: AuditsDeps, key: BlockKey): Promise<Uint8Array | undefined> {
  try {
    return await shell.reads.uncached.get(cidOfKey(key, 'raw'))
  } catch (error) {
    if (CairnError.is(error, 'NO_PROVIDER') || CairnError.is(error, 'BLOCK_CORRUPT')) return undefined
    shell.log(
      'warn',
      `cannot read ${cidOfKey(key, 'raw')} to verify an audit: ${asCairnError(error).message}`
    )
    return undefined
  }
}

const WHAT = {
  'wrong-answer': 'signed a wrong proof of',
  'asked-for-it': 'signed a receipt for, but then requested,'
} as const

export function reportFault(shell: AuditsDeps, { peer, fault }: Of<'fault'>): void {
  const cid = cidOfKey(fault.key, 'raw')
  const { kind, accuser } = fault
  const name = shell.nameOf(peer)
  shell.log(
    'error',
    `${name} ${WHAT[kind]} ${cid} (seen by ${shell.nameOf(accuser)}): its copies do not count`
  )
  shell.events.emit({ type: 'fault', peer, name, kind, cid, by: accuser, atMs: Date.now() })
}

/** The audit state of a node, for display. Undefined before its first audit. */
export function auditOf({ core }: AuditsDeps, peer: PeerId): AuditState | undefined {
  const { audits, faults } = core.auditing
  const record = audits.records.get(peer)
  const found = faults.found.get(peer)
  if (record === undefined && found === undefined) return undefined
  const { proven, absent, wrong, silent, atMs } = record ?? NONE
  const secondsAgo = atMs === undefined ? undefined : Math.round((monotonicMs() - atMs) / 1_000)
  const fault = found && { kind: found.kind, cid: cidOfKey(found.key, 'raw'), by: found.accuser }
  return { proven, absent, wrong, silent, secondsAgo, fault }
}

const NONE = { proven: 0, absent: 0, wrong: 0, silent: 0, atMs: undefined }
