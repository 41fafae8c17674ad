/** Hashing threads on older CPUs, simulated by disabling instruction sets in V8 and OpenSSL. */
// beside others
// limit: 180 s
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { build } from 'esbuild'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ROOT } from '../structure/tree.ts'

const BLOCKS = 20
const BLOCK_BYTES = 300_000
const PROGRAM = `
  import { endWarmUp, hashOffThread } from './packages/blocks/src/hashing/block-hash.ts'
  import { enableV8Tuning } from './packages/blocks/src/memory/v8-opt-in.ts'
  enableV8Tuning()
  endWarmUp()
  const blocks = Array.from({ length: ${BLOCKS} }, (_, i) => Buffer.alloc(${BLOCK_BYTES}, i))
  console.log(String(await Promise.all(blocks.map((bytes) => hashOffThread('sha256', bytes)))))`

const old = suite('old CPUs')

old('without SHA instructions, then AVX2, AVX and SSE4.1, the digests are the same', async () => {
  if (process.arch !== 'x64') return console.log('SKIPPED: these are features of x64')
  // Compiled to JavaScript first, because Node's type stripper itself needs SIMD.
  const { outputFiles } = await build({
    stdin: { contents: PROGRAM, resolveDir: ROOT },
    bundle: true,
    write: false,
    platform: 'node',
    format: 'esm',
    conditions: ['cairn-src']
  })
  const expected = Array.from({ length: BLOCKS }, (_, i) => hash('sha256', Buffer.alloc(BLOCK_BYTES, i)))
  const features = ['avx2', 'avx', 'sse4-2', 'sse4-1', 'ssse3']
  for (const lacking of [0, 1, 2, 5]) {
    const flags = features.slice(0, lacking).map((feature) => `--no-enable-${feature}`)
    const output = execFileSync(process.execPath, [...flags, '--input-type=module'], {
      input: outputFiles[0]?.text ?? '',
      env: { ...process.env, OPENSSL_ia32cap: ':~0x20000000' },
      encoding: 'utf8'
    })
    assert.is(output.trim(), `${expected}`, flags.join(' '))
  }
})

old.run()
