/**
 * Module loader that caches type stripping: `node --import ./scripts/caching-loader.mjs`. Stripped sources
 * are validated by content hash. Unlike Node's own cache, this one is written at once, so processes that run
 * side by side share it. Plain JavaScript, because it cannot strip itself.
 *
 * The bundled CLI replaces the sources while it is current.
 */
import { hash } from 'node:crypto'
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { enableCompileCache, registerHooks, stripTypeScriptTypes } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { currentBundle, source } from './cli-bundle.mjs'

const folder = fileURLToPath(new URL('../node_modules/.cache/cairn', import.meta.url))
const command = pathToFileURL(source).href
const bundle = process.argv[1] === source ? currentBundle() : undefined

enableCompileCache(folder)
registerHooks({
  resolve(specifier, context, next) {
    const { parentURL: parent = '' } = context
    if (parent.endsWith('.ts') && /^\.\.?\/.*\.ts$/.test(specifier)) {
      return { url: new URL(specifier, parent).href, format: 'module', shortCircuit: true }
    }
    return next(specifier, context)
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
