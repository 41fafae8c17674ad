/**
 * Module loader that caches type stripping and package resolution, which take more than half of the CLI's
 * start time: `node --import ./scripts/caching-loader.mjs`. Stripped sources are validated by content hash.
 * Resolved paths are valid until the next install. Plain JavaScript, because it cannot strip itself.
 *
 * The bundled CLI replaces the sources while it is current.
 */
import { hash } from 'node:crypto'
import { mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { enableCompileCache, registerHooks, stripTypeScriptTypes } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { currentBundle, source } from './cli-bundle.mjs'

const modules = fileURLToPath(new URL('../node_modules', import.meta.url))
const folder = join(modules, '.cache', 'cairn')
const foundAt = join(folder, `found-${process.version}.json`)
const installed = installation()
const command = pathToFileURL(source).href
const bundle = process.argv[1] === source ? currentBundle() : undefined
const found = bundle === undefined ? readFound() : { installed, urls: {} }
let isNew = false

enableCompileCache(folder)
registerHooks({
  resolve(specifier, context, next) {
    const { parentURL: parent = '', conditions } = context
    if (parent.endsWith('.ts') && /^\.\.?\/.*\.ts$/.test(specifier)) {
      return { url: new URL(specifier, parent).href, format: 'module', shortCircuit: true }
    }
    // Do not cache workspace packages, whose exports may change, or `require`, which resolves differently.
    // Node 22.15 passes the conditions of `require` as a set.
    const isKept = !specifier.startsWith('@cairn/') && [...conditions].includes('import')
    if (installed === undefined || bundle !== undefined || !isKept) return next(specifier, context)
    const known = found.urls[parent]?.[specifier]
    if (known !== undefined) return { url: known, format: 'module', shortCircuit: true }
    const result = next(specifier, context)
    if (result.format === 'module' && result.url.includes('/node_modules/')) {
      found.urls[parent] ??= {}
      found.urls[parent][specifier] = result.url
      isNew = true
    }
    return result
  },
  load(url, context, next) {
    if (!url.startsWith('file:') || !url.endsWith('.ts')) return next(url, context)
    if (url === command && bundle !== undefined) {
      return {
        format: 'module',
        source: `import ${JSON.stringify(pathToFileURL(bundle))}`,
        shortCircuit: true
      }
    }
    return { format: 'module', source: stripped(url), shortCircuit: true }
  }
})
process.on('exit', () => {
  if (isNew) keep(foundAt, JSON.stringify(found))
})

/** Returns a stamp that changes with each install that changed anything, or undefined before the first. */
function installation() {
  const stats = statSync(join(modules, '.pnpm', 'lock.yaml'), { throwIfNoEntry: false })
  return stats && `${stats.mtimeMs} ${stats.size}`
}

function readFound() {
  try {
    const kept = JSON.parse(readFileSync(foundAt, 'utf8'))
    if (kept.installed === installed) return kept
  } catch {
    // No cache yet.
  }
  return { installed, urls: {} }
}

function stripped(url) {
  const text = readFileSync(fileURLToPath(url), 'utf8')
  const mark = `\n//${hash('sha256', text)}`
  const at = join(folder, `${hash('sha256', url)}.js`)
  try {
    const kept = readFileSync(at, 'utf8')
    if (kept.endsWith(mark)) return kept
  } catch {
    // Cache miss.
  }
  const code = stripTypeScriptTypes(text) + mark
  keep(at, code)
  return code
}

function keep(at, text) {
  try {
    mkdirSync(folder, { recursive: true })
    writeFileSync(`${at}.${process.pid}`, text)
    renameSync(`${at}.${process.pid}`, at)
  } catch {
    // Read-only clone: run without the cache.
  }
}
