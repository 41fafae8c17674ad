/**
 * `npm run reference`: every call, option and type of the libraries, as pages in `dist/reference`, made of
 * the sources. TypeDoc reads an older compiler's trees, so both are fetched for it alone, by exact versions.
 */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const TOOLS = ['typedoc@0.28.20', 'typescript@5.9.3']
const LIBRARIES = ['client', 'node']

const root = fileURLToPath(new URL('..', import.meta.url))
const out = join(root, 'dist', 'reference')
const entries = LIBRARIES.flatMap((name) => ['--entryPoints', join(root, 'packages', name, 'src/index.ts')])
const request = ['--tsconfig', join(root, 'scripts/reference/tsconfig.json'), '--out', out, '--name', 'Cairn']
const quiet = ['--readme', 'none', '--skipErrorChecking', '--logLevel', 'Error']
execFileSync(
  'npx',
  ['--yes', ...TOOLS.map((tool) => `--package=${tool}`), 'typedoc', ...entries, ...request, ...quiet],
  { cwd: root, stdio: ['ignore', 'inherit', 'inherit'] }
)
process.stdout.write(`${join(out, 'index.html')}\n`)
