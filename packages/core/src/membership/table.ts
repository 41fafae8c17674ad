/**
 * Member table with incremental digests for table sync. A digest is the sum of 64-bit hashes of id,
 * incarnation and state over one of 256 parts of the id space, and is updated with each change.
 * Digests ignore suspicions, which are too short-lived, and members gone for more than half of `forgetMs`.
 * Otherwise a node that had forgotten such a member would relearn it for ever.
 */

import type { PeerId } from '../base/block.ts'
import { pick, type Random } from '../base/random.ts'
import type { Member, MemberState } from './member.ts'
import { isOnline } from './member.ts'

/** 2^8 parts of the id space. Of 10,000 members each has 40, which take 320 bytes to list. */
export const PART_BITS = 8
export const PARTS = 2 ** PART_BITS

/** Immutable, so that tables in one process can share it, as the simulator's do. */
export interface Known {
  readonly member: Member
  /** When it entered this state, by our clock. */
  readonly sinceMs: number
  /** A departed member's signature on its departure. */
  readonly signature: Uint8Array | undefined
  /** Whether it is excluded from table sync. */
  readonly quiet: boolean
  readonly part: number
  readonly tag: number
}

export interface Digest {
  a: number
  b: number
}

export interface Table {
  readonly known: Map<PeerId, Known>
  /** Members by part of the id space, a few dozen in each. An array takes a tenth of a set's memory. */
  readonly parts: Known[][]
  readonly sums: Uint32Array
  readonly online: PeerId[]
  readonly dead: PeerId[]
}

export function createTable(): Table {
  return {
    known: new Map(),
    parts: Array.from({ length: PARTS }, () => []),
    sums: new Uint32Array(2 * PARTS),
    online: [],
    dead: []
  }
}

/** Adds or replaces a member's entry. */
export function put(table: Table, member: Member, sinceMs: number, signature?: Uint8Array): void {
  const { part, tag } = table.known.get(member.id) ?? locate(member.id)
  enterKnown(table, { member, sinceMs, signature, quiet: false, part, tag })
}

/** Like `put`, for an entry that other tables may share. */
export function enterKnown(table: Table, known: Known): void {
  const { id } = known.member
  const before = table.known.get(id)
  table.known.set(id, known)
  const part = table.parts[known.part] as Known[]
  if (before === undefined) part.push(known)
  else {
    updateDigest(table, before, -1)
    part[part.indexOf(before)] = known
  }
  updateDigest(table, known, 1)
  move(table, id, before?.member.state, known.member.state)
}

export function remove(table: Table, id: PeerId): void {
  const known = table.known.get(id)
  if (known === undefined) return
  updateDigest(table, known, -1)
  const part = table.parts[known.part] as Known[]
  part.splice(part.indexOf(known), 1)
  table.known.delete(id)
  move(table, id, known.member.state, undefined)
}

export function excludeFromSync(table: Table, known: Known): void {
  enterKnown(table, { ...known, quiet: true })
}

export function digestOf(table: Table): Digest {
  return sum(table.sums, 0, PARTS)
}

/** Digests of 2^bits equal parts, two numbers each. */
export function partDigests(table: Table, bits: number): number[] {
  const width = PARTS >> bits
  const digests: number[] = []
  for (let start = 0; start < PARTS; start += width) {
    const { a, b } = sum(table.sums, start, width)
    digests.push(a, b)
  }
  return digests
}

/** log2 of the number of parts to compare, for about eight members each. A small table is not split. */
export function usefulBits(table: Table): number {
  return Math.max(0, Math.min(PART_BITS, Math.ceil(Math.log2(table.known.size / 8))))
}

/** The approximate network size implied by a result of `usefulBits`. */
export function sizeAt(bits: number): number {
  return 6 * 2 ** bits
}

/** The members that are compared in one of 2^bits parts. */
export function* membersOf(table: Table, part: number, bits: number): Generator<Known> {
  const width = PARTS >> bits
  for (let p = part * width; p < (part + 1) * width; p++) {
    for (const known of table.parts[p] ?? []) if (!known.quiet) yield known
  }
}

/** 32 bits that change with a member's incarnation or state. */
export function versionOf(known: Known): number {
  return versions(known).a
}

export function draw(from: readonly PeerId[], random: Random): PeerId | undefined {
  return from[pick(random, from.length)]
}

/** Up to `count` distinct random ids that satisfy `isEligible`, in a bounded number of draws. */
export function sampleIds(
  from: readonly PeerId[],
  count: number,
  random: Random,
  isEligible: (id: PeerId) => boolean
): PeerId[] {
  const drawn: PeerId[] = []
  for (let tries = 4 * count + 8; tries > 0 && drawn.length < count; tries--) {
    const id = draw(from, random)
    if (id !== undefined && !drawn.includes(id) && isEligible(id)) drawn.push(id)
  }
  return drawn
}

/** Moves an id from the list of one state to that of another. With 10,000 ids this takes microseconds. */
function move(table: Table, id: PeerId, from: MemberState | undefined, to: MemberState | undefined): void {
  const before = listOf(table, from)
  const after = listOf(table, to)
  if (before === after) return
  if (before !== undefined) {
    const last = before.pop() as PeerId
    if (last !== id) before[before.indexOf(id)] = last
  }
  after?.push(id)
}

function listOf({ online, dead }: Table, state: MemberState | undefined): PeerId[] | undefined {
  if (state === undefined) return undefined
  return isOnline(state) ? online : state === 'dead' ? dead : undefined
}

function sum(sums: Uint32Array, start: number, width: number): Digest {
  let a = 0
  let b = 0
  for (let p = start; p < start + width; p++) {
    a = (a + (sums[2 * p] as number)) >>> 0
    b = (b + (sums[2 * p + 1] as number)) >>> 0
  }
  return { a, b }
}

/** Adds a member to its part's sum (1) or removes it (-1). */
function updateDigest(table: Table, known: Known, sign: 1 | -1): void {
  if (known.quiet) return
  const { a, b } = versions(known)
  const at = 2 * known.part
  table.sums[at] = (table.sums[at] as number) + sign * a
  table.sums[at + 1] = (table.sums[at + 1] as number) + sign * b
}

const COMPARED = { alive: 0, suspect: 0, leaving: 1, dead: 2, left: 3 } as const

function versions(known: Known): Digest {
  const { incarnation, state } = known.member
  const low = mix(known.tag ^ (incarnation >>> 0)) ^ (Math.floor(incarnation / 2 ** 32) * 4 + COMPARED[state])
  return { a: mix(low), b: mix(low ^ mix(known.tag + 0x9e3779b9)) }
}

/** The table part and 32-bit tag of an id. */
export function locate(id: PeerId): { part: number; tag: number } {
  let hash = 0x811c9dc5 // FNV-1a, then mixed, because its high bits alone are not random enough
  for (let i = 0; i < id.length; i++) hash = Math.imul(hash ^ id.charCodeAt(i), 0x01000193)
  return { part: mix(hash) >>> (32 - PART_BITS), tag: mix(hash ^ 0x5bd1e995) }
}

/** MurmurHash3's finaliser: each input bit changes half of the output bits. */
export function mix(value: number): number {
  let x = value >>> 0
  x = Math.imul(x ^ (x >>> 16), 0x85ebca6b)
  x = Math.imul(x ^ (x >>> 13), 0xc2b2ae35)
  return (x ^ (x >>> 16)) >>> 0
}
