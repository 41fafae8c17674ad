/** Inputs of the benchmark of features. All but the random one are real files, from an installation of Go. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { run } from '../daemons.ts'
import { MIB, stamp } from '../data.ts'
import type { Input, InputKind } from './trial.ts'

const VALUES = 2_000
const VALUE_BYTES = 1_000
const LARGE_BYTES = 200 * MIB

/** The files below a folder of Go's installation, in the order of their paths. */
async function goFiles(below: string): Promise<Map<string, string>> {
  const root = realpathSync(join(await run('go', ['env', 'GOROOT']), below))
  const entries = readdirSync(root, { recursive: true, withFileTypes: true })
  const paths = entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
  const all = paths.sort().map((path) => [relative(root, path), path] as const)
  // The programs disagree on whether hidden files are included by default.
  return new Map(all.filter(([key]) => !/(^|\/)\./.test(key)))
}

async function readSources(scale: number): Promise<Map<string, Buffer>> {
  const all = [...(await goFiles('src'))]
  return new Map(all.slice(0, Math.ceil(scale * all.length)).map(([key, path]) => [key, readFileSync(path)]))
}

async function readValues(count: number): Promise<Map<string, Buffer>> {
  const values = new Map<string, Buffer>()
  for (const path of (await goFiles('src')).values()) {
    const bytes = readFileSync(path)
    if (bytes.length >= VALUE_BYTES) values.set(`${values.size}`, bytes.subarray(0, VALUE_BYTES))
    if (values.size === count) break
  }
  return values
}

/** Programs and sources, one after the other. */
async function readArchive(scale: number): Promise<Map<string, Buffer>> {
  const archive = Buffer.alloc(Math.ceil(scale * LARGE_BYTES))
  let filled = 0
  for (const path of (await goFiles('')).values()) {
    filled += readFileSync(path).copy(archive, filled)
    if (filled === archive.length) return new Map([['', archive]])
  }
  throw new Error(`Go's installation has only ${filled} of the ${archive.length} bytes that the input needs`)
}

export const INPUTS = {
  tiny: {
    title: 'one file of 1 kB',
    read: async () => new Map([['', (await readValues(1)).get('0') as Buffer]])
  },
  values: { title: '2,000 values of 1 kB', read: (scale) => readValues(Math.ceil(scale * VALUES)) },
  tree: { title: 'source tree', read: readSources },
  archive: { title: '200 MiB, compressible', read: readArchive },
  random: {
    title: '200 MiB, random',
    read: async (scale) => new Map([['', randomBytes(Math.ceil(scale * LARGE_BYTES))]])
  }
} as const satisfies Record<string, InputKind>

/** Writes an input whose content no system has seen. @param folder exists, and is empty */
export async function createInput(kind: InputKind, folder: string, scale: number): Promise<Input> {
  const unique = randomBytes(16)
  const name = `input-${unique.toString('hex')}`
  const path = join(folder, name)
  const files = await kind.read(scale)
  for (const [key, bytes] of files) {
    mkdirSync(dirname(join(path, key)), { recursive: true })
    writeFileSync(join(path, key), stamp(bytes, unique))
  }
  return { kind, name, folder, path, files }
}
