/** The speed of content-defined chunking on one core, in Node and in Chromium, without hashing the chunks. */
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { chromium } from 'playwright-core'
import { browserHere } from '../../test/support/browser.ts'
import { median } from './statistics.ts'

/** Defines `measure(isKeyed)`, which returns the GB/s of each round. */
const PROGRAM = `
  import { createCdc } from './cdc.ts'
  globalThis.measure = async (isKeyed) => {
    const data = new Uint8Array(64 * 1024 * 1024)
    for (let at = 0; at < data.length; at += 65536) crypto.getRandomValues(data.subarray(at, at + 65536))
    const cdc = createCdc({ key: isKeyed ? data.slice(0, 32) : undefined })
    const rates = []
    for (let round = 0; round < 15; round++) {
      const startMs = performance.now()
      for await (const _ of cdc.chunker().chunks([data]));
      rates.push(data.length / (performance.now() - startMs) / 1e6)
    }
    return rates
  }`

async function bundle(platform: 'node' | 'browser'): Promise<string> {
  const resolveDir = fileURLToPath(new URL('../../packages/blocks/src/tree', import.meta.url))
  const { outputFiles } = await build({
    stdin: { contents: PROGRAM, resolveDir },
    bundle: true,
    write: false,
    platform,
    format: platform === 'node' ? 'esm' : 'iife',
    conditions: ['cairn-src']
  })
  return outputFiles[0]?.text ?? ''
}

async function report(name: string, measure: (isKeyed: boolean) => Promise<number[]>): Promise<void> {
  const [plain, keyed] = [median(await measure(false)), median(await measure(true))]
  console.log(`${name}: ${plain.toFixed(2)} GB/s, with a key ${keyed.toFixed(2)} GB/s`)
}

await import(`data:text/javascript,${encodeURIComponent(await bundle('node'))}`)
await report(`Node.js ${process.versions.node}`, Reflect.get(globalThis, 'measure'))

const executablePath = browserHere()
if (executablePath === undefined) throw new Error('Chromium is not installed, so only Node.js was measured')
const browser = await chromium.launch({ executablePath })
try {
  const page = await browser.newPage()
  await page.addScriptTag({ content: await bundle('browser') })
  await report(`Chromium ${browser.version()}`, (isKeyed) => page.evaluate(`measure(${isKeyed})`))
} finally {
  await browser.close()
}
