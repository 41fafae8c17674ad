/**
 * `npm run pack`: builds the published packages, `dist/cairn-store-VERSION.tgz` and
 * `dist/cairn-client-VERSION.tgz`. They install with npm, pnpm and yarn, and do not depend on the clone. The
 * path of the first is printed on standard output, for scripts.
 *
 *   npm run pack -- --repository https://example.org/us/cairn.git    source URL; default: git's origin
 *   npm run pack -- --out DIR
 *   npm run pack -- --branch package     also commit them, for `git+URL#package` and `git+URL#package-client`
 *   npm run pack -- --here               build in place, for `scripts/prepare.mjs`
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { commitFolder } from './pack/branch.ts'
import { layClient } from './pack/client.ts'
import { layCode, layFolder } from './pack/folder.ts'

const root = fileURLToPath(new URL('..', import.meta.url))
const { values } = parseArgs({
  options: {
    out: { type: 'string', default: join(root, 'dist') },
    repository: { type: 'string' },
    branch: { type: 'string' },
    here: { type: 'boolean', default: false }
  }
})

/** The URL of git's `origin` remote, if it is one that others can reach. */
function origin(): string | undefined {
  try {
    const url = execFileSync('git', ['remote', 'get-url', 'origin'], { cwd: root, stdio: 'pipe' }).toString()
    const address = url.trim().replace(/^git@([^:/]+):/, 'ssh://git@$1/')
    return /^(?:https|ssh):\/\//.test(address) ? `git+${address}` : undefined
  } catch {
    return undefined // a source archive is not a git repository
  }
}

/** Returns the name of the tarball. */
function pack(folder: string): string {
  const args = ['pack', folder, '--pack-destination', out, '--ignore-scripts', '--silent']
  return execFileSync('npm', args, { cwd: out, shell: process.platform === 'win32' })
    .toString()
    .trim()
}

if (values.here) {
  await layCode({ root, folder: root, withTypes: true })
  process.exit()
}
const out = resolve(values.out)
const folder = join(out, 'package')
const repository = values.repository === undefined ? origin() : `git+${values.repository}`
if (repository === undefined) {
  process.stderr.write(
    'warning: the package has no repository URL\n  try: npm run pack -- --repository URL\n'
  )
}
mkdirSync(out, { recursive: true })
await layFolder({ root, folder, withTypes: true, repository })
const file = pack(folder)
const clientFolder = join(out, 'client')
await layClient({ root, folder: clientFolder, withTypes: true, repository })
const clientFile = pack(clientFolder)
process.stderr.write(`the client alone: ${join(out, clientFile)}\n`)
if (values.branch !== undefined) {
  commitFolder(root, folder, values.branch, basename(file, '.tgz'))
  commitFolder(root, clientFolder, `${values.branch}-client`, basename(clientFile, '.tgz'))
}
process.stdout.write(`${join(out, file)}\n`)
