/**
 * The published libraries use the application's `multiformats`, because the IPFS libraries recognise a CID by
 * its class. Loading that package takes 18 ms, so the CLI's launcher substitutes a bundled copy.
 */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build, type Plugin } from 'esbuild'

/** For the client, which is never part of the CLI. */
export const ALL_OF_MULTIFORMATS = ['multiformats', 'multiformats/*']

/** The modules that define the classes of a CID. `packages/cli/src/launch.ts` lists them too. */
const CLASSES = ['multiformats/cid', 'multiformats/hashes/digest']
const SPECIFIERS = new Map(CLASSES.map((name) => [fileURLToPath(import.meta.resolve(name)), name]))

/** Marks this plugin's own lookups, to prevent recursion. */
const OWN = Symbol('own')

/** Leaves those modules out, however they are imported. A library's older major version stays bundled. */
export const externalCid: Plugin = {
  name: 'external CID',
  setup({ onResolve, resolve }) {
    onResolve({ filter: /\/(?:cid|digest)(?:\.js)?$/ }, async ({ path, kind, resolveDir, pluginData }) => {
      if (pluginData === OWN) return undefined
      const specifier = SPECIFIERS.get((await resolve(path, { kind, resolveDir, pluginData: OWN })).path)
      return specifier === undefined ? undefined : { path: specifier, external: true, sideEffects: false }
    })
  }
}

/** Writes the CLI's copy of those modules, as one file in `outdir`. */
export function bundleCid(root: string, outdir: string) {
  return build({
    stdin: { contents: CLASSES.map((name) => `export * from '${name}'`).join('\n'), resolveDir: root },
    absWorkingDir: root,
    outfile: join(outdir, 'multiformats.js'),
    bundle: true,
    format: 'esm',
    platform: 'node',
    legalComments: 'none',
    metafile: true
  })
}
