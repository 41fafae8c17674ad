import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  blockKey,
  deriveOmittedHashes,
  omitDerivableHashes,
  type PeerId,
  signChange
} from '../../src/index.ts'
import { sha256 } from '../support/data.ts'

const multiproof = suite('multiproof')

/** The parts of a change over so many blocks. */
function partsOf(blocks: number, sequence = 1): Uint8Array[] {
  const keys = Array.from({ length: blocks }, (_, i) =>
    blockKey(Uint8Array.of(0x12, 32, ...sha256(Uint8Array.of(i, i >> 8))))
  )
  const names = { network: '00'.repeat(16), owner: 'owner' as PeerId, id: 'ab'.repeat(32) }
  const change = { ...names, kind: 'ref', sequence, live: true, replicas: 3, lifetimeMs: 0 } as const
  const signed = signChange(change, keys, { sha256, sign: () => new Uint8Array(64).fill(1) })
  return [...signed.values()].map(({ proof }) => proof)
}

const copiesOf = (proofs: readonly Uint8Array[]) => proofs.map((proof) => Uint8Array.from(proof))

multiproof('any selection of the parts of several changes is restored, beside other proofs', () => {
  const changes = fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 1, maxLength: 3 })
  const others = fc.array(fc.uint8Array({ maxLength: 300 }), { maxLength: 3 })
  fc.assert(
    fc.property(changes, others, fc.array(fc.nat(), { maxLength: 80 }), (sizes, unrelated, picks) => {
      const all = [...sizes.flatMap((blocks, sequence) => partsOf(blocks, sequence)), ...unrelated]
      const original = copiesOf(picks.map((pick) => all[pick % all.length]!))
      const sent = copiesOf(original)
      omitDerivableHashes(sent)
      deriveOmittedHashes(sent, sha256)
      assert.equal(sent, original)
    }),
    { numRuns: 50 }
  )
})

multiproof('all parts of a change need no hash of their paths, and a single part needs all', () => {
  const parts = partsOf(64)
  const zeros = (proof: Uint8Array) => Buffer.from(proof).includes(Buffer.alloc(6 * 32))
  const [all, single] = [copiesOf(parts), copiesOf(parts.slice(0, 1))]
  omitDerivableHashes(all)
  omitDerivableHashes(single)
  assert.ok(all.every(zeros))
  assert.equal(single, copiesOf(parts.slice(0, 1)))
})

multiproof('a damaged part is left to the verification, and throws nothing here', () => {
  const parts = partsOf(9)
  fc.assert(
    fc.property(fc.nat(8), fc.nat(), fc.nat(255), fc.nat(), (which, position, byte, cut) => {
      const received = copiesOf(parts)
      const damaged = received[which]!
      damaged[position % damaged.length] = byte
      received[which] = damaged.subarray(0, damaged.length - (cut % 2 === 0 ? 0 : cut % damaged.length))
      assert.not.throws(() => deriveOmittedHashes(received, sha256))
    })
  )
})

multiproof.run()
