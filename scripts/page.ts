/** Embeds the built web UI in the compiled package as a module. `npm run build` runs this after `tsc`. */
import { writeFile } from 'node:fs/promises'
import { builtPage } from '@cairn/page'

const module = new URL('../packages/page/dist/built.js', import.meta.url)
const files = JSON.stringify(await builtPage())
await writeFile(module, `export async function builtPage() {\n  return ${files}\n}\n`)
