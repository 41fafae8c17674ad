/** Content-defined chunking: conformance with docs/internals/chunking.md, and seeded properties. */
// limit: 300 s
import { createCipheriv, hash } from 'node:crypto'
import { readFile as readText } from 'node:fs/promises'
import { pick, seeded } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { leavesAhead } from '../../src/hashing.ts'
import {
  type Block,
  type Chunker,
  cidOf,
  createCdc,
  fileBlocks,
  fileOver,
  type Root,
  readFile
} from '../../src/index.ts'
import { bytesOf, collect, drain, letters, noise } from '../support/dag.ts'

const test = suite('content-defined chunking')
const [KIB, MIB] = [1024, 1024 * 1024]
const PAGE = await readText(new URL('../../../../docs/internals/chunking.md', import.meta.url), 'utf8')
const KEY = Uint8Array.from({ length: 32 }, (_, i) => i)
const STREAM = createCipheriv('aes-256-ctr', Buffer.alloc(32), Buffer.alloc(16)).update(
  Buffer.alloc(32 * MIB)
)

async function lengthsOf(pieces: Iterable<Uint8Array>, chunker: Chunker): Promise<number[]> {
  const lengths: number[] = []
  for await (const { length } of chunker.chunks(pieces)) lengths.push(length)
  return lengths
}

async function* copied(blocks: AsyncGenerator<Block, Root>): AsyncGenerator<Block, Root> {
  let next = await blocks.next()
  for (; next.done !== true; next = await blocks.next())
    yield { cid: next.value.cid, bytes: new Uint8Array(next.value.bytes) }
  return next.value
}

const store = (bytes: Uint8Array, chunker: Chunker) => collect(copied(fileBlocks([bytes], { chunker })))

/** The format page, word for word, without streaming or skipping. */
function specified(file: Uint8Array, key?: Uint8Array): number[] {
  const first = (domain: number, bytes: Uint8Array): number =>
    hash('sha256', Buffer.concat([Buffer.of(domain), key ?? Buffer.of(), bytes]), 'buffer').readUInt32BE()
  const gear = Array.from({ length: 256 }, (_, byte) => first(0, Buffer.of(byte)))
  const lengthOf = (data: Uint8Array): number => {
    let [sum, candidate] = [0, 0]
    for (let n = 1; n < data.length; n++) {
      sum = (2 * sum + (gear[data[n - 1] as number] as number)) >>> 0
      if (n < 131_072 || Math.clz32(sum) < 13) continue
      if (key === undefined && Math.clz32(sum) >= (n < 524_288 ? 19 : 17)) return n
      if (key === undefined || n < candidate + 256) continue
      candidate = n
      if (Math.clz32(first(1, data.subarray(n - 64, n))) >= (n < 524_288 ? 6 : 4)) return n
    }
    return data.length
  }
  if (file.length <= MIB) return [file.length]
  const lengths: number[] = []
  for (let at = 0; at < file.length; at += lengths.at(-1) as number)
    lengths.push(lengthOf(file.subarray(at, at + MIB)))
  return lengths
}

test('the output matches the test vectors in the format page', async () => {
  const lines: string[] = []
  for (const [name, key] of [['plain'], ['keyed', KEY]] as const) {
    const chunker = createCdc({ key }).chunker()
    const lengths = await lengthsOf([STREAM], chunker)
    lines.push(`${name}: ${lengths.length} chunks, the first of ${lengths.slice(0, 6).join(', ')} bytes`)
    lines.push(`       ${(await drain(fileBlocks([STREAM], { chunker }))).cid}`)
  }
  const vectors = lines.map((line) => `    ${line}\n`).join('')
  assert.ok(PAGE.includes(vectors), `not in the page:\n${vectors}`)
})

test('the boundaries are the specified ones, however the input arrives', async () => {
  const sizes = [0, 1, MIB, MIB + 1, 2 * MIB, 4 * MIB, 4 * MIB + 1, 9 * MIB + 77]
  for (const [seed, size] of sizes.entries()) {
    const random = seeded(seed)
    const file = (seed % 2 === 0 ? letters : noise)(size, seed)
    file.fill(seed, size / 2, size / 2 + pick(random, size / 3 + 1))
    // Each piece overwrites the previous one, as when a file is read.
    function* pieces(): Generator<Uint8Array> {
      const reused = new Uint8Array(5 * MIB)
      for (let at = 0; at < size;) {
        const piece = file.subarray(at, at + pick(random, pick(random, 4) === 0 ? 5 * MIB : 100 * KIB))
        reused.set(piece)
        yield reused.subarray(0, piece.length)
        at += piece.length
      }
    }
    for (const key of [undefined, KEY])
      assert.equal(
        await lengthsOf(pieces(), createCdc({ key }).chunker()),
        specified(file, key),
        `seed ${seed}`
      )
  }
})

test('an edit stores a few chunks again, and every range reads back', async () => {
  for (const key of [undefined, KEY]) {
    const chunker = createCdc({ key }).chunker()
    const file = STREAM.subarray(0, 8 * MIB)
    const before = await store(file, chunker)
    const edits = 8
    let added = 0
    for (let seed = 0; seed < edits; seed++) {
      const random = seeded(seed)
      const at = seed === 0 ? 0 : pick(random, file.length)
      const inserted = noise(1 + pick(random, 5_000), seed)
      const edited = Buffer.concat([file.subarray(0, at), inserted, file.subarray(at + pick(random, 5_000))])
      const { root, blocks } = await store(edited, chunker)
      for (const [name, { length }] of blocks.all) if (!before.blocks.all.has(name)) added += length
      const [offset, length] = [pick(random, edited.length), pick(random, 2 * MIB)]
      const range = await bytesOf(readFile(root.cid, blocks.get, { offset, length }))
      assert.ok(edited.subarray(offset, offset + length).equals(range), `seed ${seed}`)
    }
    assert.ok(added / edits < 800 * KIB, `${added / edits} bytes for each edit`)
  }
})

test('an inserted chunk alters a few nodes of the tree in the format page', async () => {
  const leaves: Block[] = Array.from({ length: 20_000 }, (_, i) => Buffer.from(`${i}`)).map((bytes) => {
    return { cid: cidOf(bytes), bytes }
  })
  const nodesOf = async (all: readonly Block[]): Promise<Set<string>> => {
    const nodes = new Set<string>()
    const source = (async function* () {
      yield* all
    })()
    for await (const { cid, bytes } of fileOver(source, { chunker: createCdc().chunker() }))
      if (bytes.length > 10) nodes.add(`${cid}`)
    return nodes
  }
  const before = await nodesOf(leaves.slice(1))
  assert.ok(before.size > 100 && before.size < 200, `${before.size} nodes`)
  const root = [...before].at(-1)
  assert.ok(PAGE.includes(`\n    ${root}\n`), `not in the page: ${root}`)
  for (const at of [0, 12_345]) {
    const after = await nodesOf(leaves.slice(1).toSpliced(at, 0, leaves[0] as Block))
    const added = [...after].filter((node) => !before.has(node)).length
    assert.ok(added >= 2 && added <= 6, `${added} new nodes`)
  }
})

test('stored fixed chunks are reused up to the first change', async () => {
  const file = Buffer.from(STREAM.subarray(0, 30 * MIB + 500_000))
  const stored = new Set<string>()
  for (let at = 0; at < file.length; at += MIB) stored.add(`${cidOf(file.subarray(at, at + MIB))}`)
  const chunker = createCdc().chunker((chunk) => stored.has(`${cidOf(chunk)}`))
  assert.is(
    `${(await drain(fileBlocks([file], { chunker }))).cid}`,
    `${(await drain(fileBlocks([file]))).cid}`
  )
  file.write('changed', 27 * MIB + 5)
  assert.equal(await lengthsOf([file], chunker), [
    ...Array(27).fill(MIB),
    ...specified(file.subarray(27 * MIB))
  ])
  assert.not.ok(chunker.endsNode(500, { cid: new Uint8Array(36), size: MIB }))
})

test('leaves that are hashed ahead, as on CPUs without SHA instructions, are the same', async () => {
  const file = STREAM.subarray(0, 6 * MIB)
  const chunker = createCdc().chunker()
  const sha256 = async (bytes: Uint8Array) => hash('sha256', bytes)
  const ahead = fileBlocks([file], {
    chunker,
    leaves: (source, chunker) => leavesAhead(source, { sha256, chunker, reuse: true })
  })
  assert.is(`${(await collect(ahead)).root.cid}`, `${(await store(file, chunker)).root.cid}`)
})

test.run()
