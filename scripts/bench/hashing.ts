/**
 * SHA-256 on one core: by Node, and four and eight blocks side by side, as processors without SHA
 * instructions have it. On one with them, OPENSSL_ia32cap=':~0x20000000' makes Node do without.
 *
 * Run: npm run bench -- hashing [--rounds 100]
 */
import { hash, randomFillSync } from 'node:crypto'
import { enableV8Tuning } from '@cairn/blocks'
import { chooseLanes, createLanes, hashBeside, hasShaInstructions, paged } from '@cairn/blocks/hashing'
import { flagsOf } from './flags.ts'
import { MIB } from './inputs.ts'
import { median, timed } from './table.ts'

enableV8Tuning() // as the CLI does
const { rounds } = flagsOf({ rounds: 100 })
const startedMs = performance.now()
const chosen = chooseLanes()
const choosingMs = performance.now() - startedMs
const blocks = Array.from({ length: 8 }, () => randomFillSync(paged(MIB)))
const [four, eight] = [hashBeside(createLanes(4)), hashBeside(createLanes(8))]
const ways = [
  {
    name: `Node, ${hasShaInstructions() ? 'with' : 'without'} SHA instructions`,
    work: () => blocks.map((bytes) => hash('sha256', bytes))
  },
  { name: 'four side by side', work: () => [four(blocks.slice(0, 4)), four(blocks.slice(4))] },
  { name: 'eight side by side', work: () => eight(blocks) }
].map((way) => ({ ...way, ms: [] as number[] }))
for (let round = 0; round < rounds; round++) {
  for (const { work, ms } of ways) ms.push(await timed(async () => work()))
}
for (const { name, ms } of ways) {
  const times = median(ways[0]?.ms ?? []) / median(ms)
  console.log(
    `${name}: ${((1_000 * blocks.length) / median(ms)).toFixed(0)} MiB/s, ${times.toFixed(2)} of Node's`
  )
}
const choice = chosen && `${chosen.lanes.width} side by side, from ${chosen.least} blocks on`
console.log(`chosen in ${choosingMs.toFixed(0)} ms: ${choice ?? 'Node'}`)
