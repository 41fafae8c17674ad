/**
 * SHA-256 on one core: by Node, and four blocks side by side, as processors without SHA instructions have it.
 * On one with them, OPENSSL_ia32cap=':~0x20000000' makes Node do without.
 *
 * Run: npm run bench -- hashing [--rounds 100]
 */
import { hash, randomFillSync } from 'node:crypto'
import { createLanes, hashBeside, hasShaInstructions, paged } from '@cairn/blocks/hashing'
import { flagsOf } from './flags.ts'
import { MIB } from './inputs.ts'
import { median, timed } from './table.ts'

const { rounds } = flagsOf({ rounds: 100 })
const blocks = Array.from({ length: 4 }, () => randomFillSync(paged(MIB)))
const beside = hashBeside(createLanes())
const [aloneMs, besideMs]: [number[], number[]] = [[], []]
for (let round = 0; round < rounds; round++) {
  aloneMs.push(await timed(async () => blocks.map((bytes) => hash('sha256', bytes))))
  besideMs.push(await timed(async () => beside(blocks)))
}
const rate = (ms: number[]): string => `${((1_000 * blocks.length) / median(ms)).toFixed(0)} MiB/s`
console.log(`Node, ${hasShaInstructions() ? 'with' : 'without'} SHA instructions: ${rate(aloneMs)}`)
console.log(`side by side: ${rate(besideMs)}, ${(median(aloneMs) / median(besideMs)).toFixed(2)} times that`)
