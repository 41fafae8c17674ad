/**
 * `npm run pack`: builds the published package, `dist/cairn-store-VERSION.tgz`. It installs with npm, pnpm
 * and yarn, and does not depend on the clone.
 *
 *   npm run pack -- --repository https://example.org/us/cairn.git    source URL; default: git's origin
 *   npm run pack -- --out DIR
 *   npm run pack -- --branch package     also commit it to a branch, for `npm install git+URL#package`
 *   npm run pack -- --here               build in place, for `scripts/prepare.mjs`
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { commitFolder } from './pack/branch.ts'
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
const packed = execFileSync(
  'npm',
  ['pack', folder, '--pack-destination', out, '--ignore-scripts', '--silent'],
  {
    cwd: out,
    shell: process.platform === 'win32'
  }
)
const file = packed.toString().trim()
if (values.branch !== undefined) commitFolder(root, folder, values.branch, file.replace(/\.tgz$/, ''))
process.stdout.write(`${join(out, file)}\n`)
