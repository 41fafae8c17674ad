/**
 * The CLI as a single function in a classic script, which `script-loader.cjs` runs. Unlike modules, a script
 * can have a V8 code cache that includes the bodies of its functions.
 */
import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { builtinModules } from 'node:module'
import { join } from 'node:path'
import { type BuildOptions, build, type Metafile, type Plugin } from 'esbuild'

export interface Bundle {
  entry: string
  files: { name: string; contents: string | Uint8Array }[]
  metafile: Metafile
}

/** A script has no imports, so built-in modules that a library names without `node:` are required too. */
const bareBuiltins: Plugin = {
  name: 'bare built-ins',
  setup({ onResolve, resolve }) {
    onResolve({ filter: new RegExp(`^(?:${builtinModules.join('|')})$`) }, ({ path, kind, resolveDir }) =>
      kind === 'import-statement' ? resolve(`node:${path}`, { kind, resolveDir }) : undefined
    )
  }
}

export async function bundleScript(options: BuildOptions): Promise<Bundle> {
  const { outputFiles, metafile } = await build({
    ...options,
    splitting: false,
    banner: {},
    define: { 'import.meta': 'importMeta' },
    supported: { 'dynamic-import': false },
    plugins: [...(options.plugins ?? []), bareBuiltins],
    write: false,
    metafile: true
  })
  // Only comments and regular expressions are not yet ASCII, which loads without decoding.
  const body = (outputFiles[0]?.text ?? '').replace(/[\u0080-\uffff]/g, escaped)
  const script = `(async function (require, importMeta) { 'use strict'; ${body}})`
  const name = `main-${hash('sha256', script).slice(0, 16)}`
  const files = [
    { name: `${name}.js`, contents: script },
    { name: `${name}.cjs`, contents: readFileSync(join(import.meta.dirname, 'script-loader.cjs')) }
  ]
  return { entry: `${name}.cjs`, files, metafile }
}

function escaped(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}
