/**
 * The CLI as a single function in a classic script, which `cli/src/local/cached-script.ts` runs. Unlike
 * modules, a script can have a V8 code cache that includes the bodies of its functions.
 */
import { builtinModules } from 'node:module'
import { basename } from 'node:path'
import { DATA_COMMANDS } from '@cairn/cli/launching'
import { type BuildOptions, build, type Metafile, type Plugin } from 'esbuild'

export interface BundledScript {
  text: string
  metafile: Metafile
}

/** The name of the data commands' script beside the launcher, which `cli/src/launch.ts` has too. */
export const DATA_SCRIPT = 'data-commands.js'

/** The code of a node. It would make the script five times as large, and its start 50 ms slower. */
const NODE_CODE = /\/libp2p\/|^packages\/(?:store|gateway)\//

/** A script has no imports, so built-in modules that a library names without `node:` are required too. */
const bareBuiltins: Plugin = {
  name: 'bare built-ins',
  setup({ onResolve, resolve }) {
    onResolve({ filter: new RegExp(`^(?:${builtinModules.join('|')})$`) }, ({ path, kind, resolveDir }) =>
      kind === 'import-statement' ? resolve(`node:${path}`, { kind, resolveDir }) : undefined
    )
  }
}

/** Leaves out the other commands, which `cli/src/program.ts` loads only if the arguments name them. */
const onlyDataCommands: Plugin = {
  name: 'only data commands',
  setup({ onResolve }) {
    onResolve({ filter: /^\.\/commands\// }, ({ path, kind }) =>
      kind === 'dynamic-import' && !DATA_COMMANDS.includes(basename(path, '.ts'))
        ? { path, external: true }
        : undefined
    )
  }
}

export async function bundleScript(options: BuildOptions): Promise<BundledScript> {
  const { outputFiles, metafile } = await build({
    ...options,
    entryPoints: ['packages/cli/src/main.ts'],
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
  return { text: `(async function (require, importMeta) { 'use strict'; ${body}})`, metafile }
}

export async function bundleDataScript(options: BuildOptions): Promise<BundledScript> {
  const script = await bundleScript({ ...options, plugins: [onlyDataCommands, ...(options.plugins ?? [])] })
  const inputs = Object.values(script.metafile.outputs).flatMap((output) => Object.keys(output.inputs))
  const intruder = inputs.find((path) => NODE_CODE.test(path))
  if (intruder !== undefined) throw new Error(`a data command loads the code of a node: ${intruder}`)
  return script
}

function escaped(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}
