/**
 * The `prepare` script, which builds the package when Cairn is installed from a git URL. npm, pnpm and yarn
 * run it in a temporary clone and keep what `files` lists. Plain JavaScript, because nothing is installed
 * yet.
 */
import { execFileSync } from 'node:child_process'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('..', import.meta.url))
const {
  npm_config_global: isGlobal,
  npm_config_local_prefix: installedInto,
  _PACOTE_NO_PREPARE_: packs
} = process.env

if (isGlobal === 'true' && packs !== undefined) {
  // npm first links its temporary clone globally, then unpacks the package over the directory it is packing.
  process.stderr.write('error: npm --global cannot install a git URL that needs a build\n')
  process.stderr.write('hint: git clone URL cairn && npm install --global ./cairn\n')
  process.exitCode = 1
} else if (isGlobal !== 'true' && (installedInto === undefined || resolve(installedInto) !== resolve(root))) {
  const bootstrap = join(root, 'scripts', 'bootstrap.mjs')
  execFileSync(process.execPath, [bootstrap, 'scripts/pack.ts', '--here'], { cwd: root, stdio: 'inherit' })
} // otherwise this is a development clone, which runs from source
