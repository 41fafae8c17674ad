/** Single executable application: injects a folder of files into a Node binary. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { build } from 'esbuild'

export interface Injected {
  root: string
  /** The folder that the executable unpacks into the cache on its first start. */
  folder: string
  scratch: string
  /** The Node binary of the target platform. */
  binary: string
  /** The same version for this machine. The format of the blob that it writes depends on the version. */
  builder: string
  isMac: boolean
  out: string
}

export async function inject({
  root,
  folder,
  scratch,
  binary,
  builder,
  isMac,
  out
}: Injected): Promise<void> {
  const main = join(scratch, 'main.cjs')
  await build({
    entryPoints: [join(root, 'packages', 'cli', 'src', 'unpack.ts')],
    outfile: main,
    bundle: true,
    format: 'cjs',
    platform: 'node',
    target: 'node26',
    logLevel: 'warning'
  })
  const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)).split(sep).join('/'))
    .sort()
  const hash = createHash('sha256')
  const files = paths.map((path) => {
    const bytes = readFileSync(join(folder, path))
    hash.update(`${path}\0${bytes.length}\0`).update(bytes)
    return { path, bytes: bytes.length }
  })
  const contents = join(scratch, 'contents.json')
  writeFileSync(contents, JSON.stringify({ id: hash.digest('hex').slice(0, 16), files }))
  const assets = Object.fromEntries(paths.map((path) => [path, join(folder, path)]))
  const config = join(scratch, 'sea.json')
  writeFileSync(
    config,
    JSON.stringify({
      main,
      executable: binary,
      output: out,
      disableExperimentalSEAWarning: true,
      assets: { contents, ...assets }
    })
  )
  execFileSync(builder, ['--build-sea', config], { stdio: ['ignore', 'ignore', 'pipe'] })
  // Injection invalidates the signature, and Apple silicon runs only signed code.
  if (isMac) execFileSync('codesign', ['--force', '--sign', '-', out])
}
