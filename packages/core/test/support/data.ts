/** Shared fixtures: members, keys, hashes and a configuration. */
import { createHash } from 'node:crypto'
import { type BlockKey, blockKey, type PeerId } from '../../src/base/block.ts'
import { equalBytes, fromHex, toUtf8 } from '../../src/base/bytes.ts'
import { configure } from '../../src/base/config.ts'
import type { Member } from '../../src/membership/member.ts'
import { applyMember, createHolders, type Holders } from '../../src/placement/holders.ts'

export const sha256 = (bytes: Uint8Array): Uint8Array =>
  Uint8Array.from(createHash('sha256').update(bytes).digest())

export const CONFIG = configure({})

export function peer(n: number): PeerId {
  return `peer-${n}` as PeerId
}

export function member(n: number, statement: Partial<Member> = {}): Member {
  const metadata = { addresses: [], capacity: 2 ** 40, zone: undefined, name: undefined, http: undefined }
  return { ...metadata, id: peer(n), full: false, version: '1', incarnation: 0, state: 'alive', ...statement }
}

/** Members 0 … count - 1, all alive. */
export function holdersOf(count: number, repairDelayMs = 15_000): Holders {
  const holders = createHolders(repairDelayMs)
  for (let n = 0; n < count; n++) applyMember(holders, member(n), 0)
  return holders
}

export function become(holders: Holders, n: number, statement: Partial<Member>, nowMs = 0): void {
  applyMember(holders, member(n, statement), nowMs)
}

/** The i-th key of a slot, in the order of keys. */
export function keyIn(slot: number, i = 0): BlockKey {
  const digest = slot.toString(16).padStart(4, '0') + i.toString(16).padStart(60, '0')
  return blockKey(fromHex(`1220${digest}`))
}

/** Fake cryptography that signs as this member and verifies any member's signature. */
export function encrypted(id: PeerId) {
  const seal = (by: PeerId, bytes: Uint8Array) =>
    Uint8Array.from([...sha256(toUtf8(by)), ...sha256(bytes)].slice(0, 64))
  return {
    sha256,
    sign: (bytes: Uint8Array) => seal(id, bytes),
    verify: (by: PeerId, bytes: Uint8Array, signature: Uint8Array) => equalBytes(seal(by, bytes), signature)
  }
}
