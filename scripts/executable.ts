/**
 * `npm run executable`: builds a self-contained executable, `dist/cairn-VERSION-SYSTEM`, from the locked
 * dependencies.
 *
 *   npm run executable -- --for linux-arm64    or win32-x64; macOS builds must be signed on a Mac
 *   npm run executable -- --out DIR
 *   npm run executable -- --root DIR           a container's root file system instead, with the libraries
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { layRoot } from './pack/empty-system.ts'
import { layFolder } from './pack/folder.ts'
import { inject } from './pack/inject.ts'
import { layBlake3, layLevel } from './pack/native.ts'
import { nodeBinary } from './pack/node-binary.ts'
import { pinnedVersion } from './runtimes.mjs'

const root = fileURLToPath(new URL('..', import.meta.url))
const own = `${process.platform}-${process.arch}`
const { values } = parseArgs({
  options: {
    for: { type: 'string', default: own },
    out: { type: 'string', default: join(root, 'dist') },
    root: { type: 'string' }
  }
})
const system = values.for
const isMac = system.startsWith('darwin')
if (isMac && process.platform !== 'darwin') {
  process.stderr.write('error: a macOS executable must be signed on a Mac\nhint: build it on a Mac\n')
  process.exit(2)
}
if (values.root !== undefined && (system !== own || process.platform !== 'linux')) {
  process.stderr.write('error: --root copies the libraries of this machine, which must be the target Linux\n')
  process.stderr.write("hint: build it on Linux with the image's architecture, and without --for\n")
  process.exit(2)
}
const scratch = mkdtempSync(join(tmpdir(), 'cairn-executable-'))
try {
  const folder = join(scratch, 'files')
  await layFolder({ root, folder, withTypes: false })
  rmSync(join(folder, 'dist', 'web'), { recursive: true })
  layLevel(root, folder, system)
  if (!layBlake3(root, folder, system)) {
    process.stderr.write(`note: native BLAKE3 for ${system} is not installed; using the JavaScript version\n`)
  }
  const { version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { version: string }
  const name = `cairn-${version}-${system}${system.startsWith('win32') ? '.exe' : ''}`
  const directory = values.root === undefined ? resolve(values.out) : scratch
  const out = join(directory, name)
  mkdirSync(directory, { recursive: true })
  const nodeVersion = pinnedVersion(system)
  const binary = nodeBinary(nodeVersion, system, join(scratch, 'node'))
  const builder = system === own ? binary : nodeBinary(nodeVersion, own, join(scratch, 'builder'))
  await inject({ root, folder, scratch, binary, builder, isMac, out })
  if (values.root !== undefined) layRoot(out, resolve(values.root))
  process.stdout.write(`${values.root === undefined ? out : resolve(values.root, 'cairn')}\n`)
} finally {
  rmSync(scratch, { recursive: true, force: true })
}
