/**
 * Preload that builds the web UI once for a test run. In a clone, every process that serves the web UI builds
 * it, which takes three CPU seconds. This module takes the place of the builder, and stores the builder's
 * first result in the run's folder. Plain JavaScript, because the bundled CLI starts without a loader.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const SOURCES = new URL('../../packages/page/src/', import.meta.url).href
const BUILDER = `${SOURCES}built.source.ts`
/** The bundled CLI requires the builder by its path. */
const BUILDER_PATH = fileURLToPath(BUILDER)
const { TEST_RUN_FOLDER: shared } = process.env

let files

export async function builtPage() {
  const path = join(shared, 'page.json')
  if (files === undefined && !existsSync(path)) {
    const text = JSON.stringify(await (await import(BUILDER)).builtPage())
    writeFileSync(`${path}.${process.pid}`, text)
    renameSync(`${path}.${process.pid}`, path)
  }
  files ??= JSON.parse(readFileSync(path, 'utf8'))
  return files
}

if (shared !== undefined) {
  registerHooks({
    resolve(specifier, context, next) {
      const isBuilder =
        specifier === BUILDER_PATH || (specifier === '#built' && context.parentURL?.startsWith(SOURCES))
      return isBuilder
        ? { url: import.meta.url, format: 'module', shortCircuit: true }
        : next(specifier, context)
    }
  })
}
