/**
 * Merkle multiproofs for the parts of claims that travel together. A hash in a part's path can be derived if
 * another part of the same change lies below it. The sender sets those hashes to zero, which compresses to
 * nothing, and the receiver computes them again. Lengths do not change, and nothing is verified here.
 */
import { SHA256_BYTES } from '../base/crypto.ts'
import { PATH_STEPS_MAX } from '../base/merkle.ts'
import { leafHash, nodeHash, type Sha256 } from '../base/merkle-hashes.ts'
import { type PartLayout, partsByChange } from './part-format.ts'

/** A part on its way to the root: its ancestor's index at the current level, and the rest of its path. */
interface Climb {
  index: number
  path: Uint8Array
}

/** Sets the hashes that can be derived to zero, in place. Other kinds of proofs stay as they are. */
export function omitDerivableHashes(proofs: readonly Uint8Array[]): void {
  for (const [count, parts] of wellFormedChanges(proofs)) {
    for (const climbs of levelsOf(count, parts)) {
      const present = new Set(climbs.map(({ climb }) => climb.index))
      for (const { climb, step } of climbs) if (present.has(climb.index ^ 1)) step?.fill(0)
    }
  }
}

/** Undoes `omitDerivableHashes`, in place. It takes at most one hash for each part and level. */
export function deriveOmittedHashes(proofs: readonly Uint8Array[], sha256: Sha256): void {
  for (const [count, parts] of wellFormedChanges(proofs)) {
    let hashes = new Map(parts.map(({ index, leaf }) => [index, leafHash(leaf, sha256)]))
    for (const climbs of levelsOf(count, parts)) {
      const parents = new Map<number, Uint8Array>()
      for (const { climb, step } of climbs) {
        const [own, sibling] = [hashes.get(climb.index) as Uint8Array, hashes.get(climb.index ^ 1)]
        if (sibling !== undefined) step?.set(sibling)
        if (parents.has(climb.index >> 1)) continue
        const [left, right] = climb.index % 2 === 0 ? [own, step] : [step, own]
        parents.set(climb.index >> 1, left && right ? nodeHash(left, right, sha256) : own)
      }
      hashes = parents
    }
  }
}

/** For each level from the leaves up, every part with its step there. An odd last node has none. */
function* levelsOf(count: number, parts: readonly PartLayout[]) {
  const climbs: Climb[] = parts.map(({ index, path }) => ({ index, path }))
  for (let last = count - 1; last > 0; last >>= 1) {
    const steps = climbs.map((climb) => {
      const step = hasSibling(climb.index, last) ? climb.path.subarray(0, SHA256_BYTES) : undefined
      return { climb, step }
    })
    yield steps
    for (const { climb, step } of steps) {
      climb.index >>= 1
      climb.path = climb.path.subarray(step?.length ?? 0)
    }
  }
}

const hasSibling = (index: number, last: number): boolean => index % 2 === 1 || index < last

/** Each change's number of parts, with those of its parts whose paths have the right length. */
function wellFormedChanges(proofs: readonly Uint8Array[]): [count: number, parts: PartLayout[]][] {
  return partsByChange(proofs)
    .filter(({ count }) => count <= 2 ** PATH_STEPS_MAX)
    .map(({ count, parts }) => [count, parts.filter((part) => hasCompletePath(part, count))])
}

function hasCompletePath({ index, path }: PartLayout, count: number): boolean {
  if (index >= count) return false
  let steps = 0
  for (let at = index, last = count - 1; last > 0; at >>= 1, last >>= 1) if (hasSibling(at, last)) steps++
  return path.length === steps * SHA256_BYTES
}
