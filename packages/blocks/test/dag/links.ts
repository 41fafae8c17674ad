import * as dagCbor from '@ipld/dag-cbor'
import * as dagJson from '@ipld/dag-json'
import * as dagPb from '@ipld/dag-pb'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { cidOf } from '../../src/dag/cid.ts'
import { linksOf } from '../../src/dag/links.ts'
import { noise, rejects } from '../support/dag.ts'

const links = suite('links')
const ofCodec = (code: number): CID => CID.createV1(code, cidOf(noise(9)).multihash)
const textOf = (cid: CID, bytes: Uint8Array): string[] => linksOf(cid, bytes).map((link) => `${link.cid}`)

/** Arbitrary values that both codecs can encode, including links. */
const { value } = fc.letrec((tie) => ({
  cid: fc.uint8Array({ maxLength: 9 }).map((bytes) => cidOf(bytes)),
  leaf: fc.oneof(fc.string(), fc.integer(), fc.double({ noNaN: true }).filter(Number.isFinite), fc.boolean()),
  value: fc.oneof(
    { depthSize: 'small' },
    ...[tie('cid'), tie('leaf'), fc.uint8Array(), fc.constant(null)],
    fc.array(tie('value'), { maxLength: 30 }),
    fc.dictionary(fc.string(), tie('value'), { maxKeys: 30, noNullPrototype: true })
  )
}))

function cidsIn(full: unknown): string[] {
  const cid = CID.asCID(full)
  if (cid !== null) return [`${cid}`]
  if (typeof full !== 'object' || full === null || ArrayBuffer.isView(full)) return []
  return Object.values(full).flatMap(cidsIn)
}

links('exactly the links of any DAG-CBOR or DAG-JSON value are found', () => {
  fc.assert(
    fc.property(value, (full) => {
      for (const [codec, cid] of [[dagCbor, ofCodec(0x71)] as const, [dagJson, ofCodec(0x0129)] as const]) {
        let bytes: Uint8Array
        try {
          bytes = codec.encode(full)
        } catch {
          continue // {"/": …} is reserved in DAG-JSON
        }
        assert.equal(textOf(cid, bytes).sort(), cidsIn(codec.decode(bytes)).sort())
      }
    }),
    { numRuns: 2_000 }
  )
})

links('dag-pb links are found outside UnixFS, and an inlined CID is replaced by its links', () => {
  const [a, b] = [cidOf(noise(1)), cidOf(noise(2))]
  const inner = dagCbor.encode({ b })
  const inlined = CID.createV1(0x71, Digest.create(0, inner))
  const Links = [
    { Hash: a, Name: 'a', Tsize: 1 },
    { Hash: inlined, Name: 'b', Tsize: 2 }
  ]
  assert.equal(textOf(ofCodec(0x70), dagPb.encode({ Links })), [`${a}`, `${b}`])
  assert.equal(textOf(ofCodec(0x55), dagPb.encode({ Links })), [], 'raw bytes link to nothing')
})

links('bytes that do not match their codec throw a CairnError', async () => {
  for (const bytes of [[0x5a, 1], [0xd8, 42, 1], [0xd8, 42, 0x41, 0], [0x1c]]) {
    await rejects(() => linksOf(ofCodec(0x71), Uint8Array.from(bytes)), 'BAD_DAG')
    await rejects(() => linksOf(ofCodec(0x0129), Uint8Array.from(bytes)), 'BAD_DAG')
  }
})

links.run()
