/**
 * The stored states of refs whose signatures are random bytes. Encoding receipts and a state costs more than
 * any other step of a fill. So the product encodes one state for each length of record, and the others are
 * that state with another record, its hash and other signatures.
 */
import { randomBytes } from 'node:crypto'
import {
  type Crypto,
  type KnownRef,
  type LocalRef,
  type RefBody,
  type RefRecord,
  sealRef,
  signVote,
  stateBytes
} from '@cairn/core'
import { verifier } from '@cairn/node'

const SIGNATURE_BYTES = 64
/** Far larger than a block of LevelDB, so that the signatures compress no better than real ones. */
const NOISE = randomBytes(1024 * 1024)

/** An encoded state, with the offsets of the parts that differ between refs. */
interface Layout {
  readonly bytes: Buffer
  readonly record: number
  readonly hashes: readonly number[]
  readonly signatures: readonly number[]
}

/** `bytes` is valid until the next call. `local` has the template's receipts, whose voters are the same. */
export type PlaceholderStates = (body: RefBody) => { local: LocalRef; bytes: Buffer }

/** @param template a real ref, with the epoch and the sequence of all bodies */
export function createPlaceholderStates(template: KnownRef): PlaceholderStates {
  let offset = 0
  const sign = (): Uint8Array => {
    offset = (offset + SIGNATURE_BYTES) % NOISE.length
    return NOISE.subarray(offset, offset + SIGNATURE_BYTES)
  }
  const crypto = { ...verifier(), sign }
  const layouts = new Map<number, Layout>()
  return (body) => {
    const record = sealRef(body, sign(), crypto)
    const layout = layouts.getOrInsertComputed(record.bytes.length, () => layoutOf(record, template, crypto))
    const { bytes } = layout
    bytes.set(record.bytes, layout.record)
    for (const at of layout.hashes) bytes.write(record.hash, at, 'hex')
    for (const at of layout.signatures) bytes.set(sign(), at)
    return { local: voterState({ record, receipts: template.receipts }), bytes }
  }
}

function voterState(best: KnownRef): LocalRef {
  const { id, epoch, sequence, hash } = best.record
  const ballot = { vote: { epoch, sequence, hash }, floor: 0 }
  return { entry: { id, best, rivals: [], forks: [] }, ballot, stored: true }
}

function layoutOf(record: RefRecord, template: KnownRef, crypto: Crypto): Layout {
  const { network, hash } = record
  const votes = [...template.receipts.values()].map(({ voter, timeMs }) =>
    signVote({ network, voter, hash, timeMs }, crypto)
  )
  const receipts = new Map(votes.map((vote) => [vote.voter, vote]))
  const bytes = Buffer.from(stateBytes(voterState({ record, receipts })))
  const hashes: number[] = []
  for (let at = bytes.indexOf(hash, 0, 'hex'); at >= 0; at = bytes.indexOf(hash, at + 1, 'hex'))
    hashes.push(at)
  const signatures = votes.map((vote) => bytes.indexOf(vote.bytes.subarray(-SIGNATURE_BYTES)))
  return { bytes, record: bytes.indexOf(record.bytes), hashes, signatures }
}
