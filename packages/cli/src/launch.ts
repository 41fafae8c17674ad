/**
 * Entry point of the published CLI. On an old Node it fetches a newer one or reports the problem, so it
 * imports nothing that an old Node lacks. It runs a data command from its script, and any other from modules.
 * Both have a code cache, which halves startup time.
 */
import module from 'node:module'
import { join } from 'node:path'
import { runScript } from './local/cached-script.ts'
import { cacheFolder } from './local/caches.ts'
import { commandNameIn, DATA_COMMANDS } from './local/command-name.ts'
import { newerNode, runOn } from './local/node-fallback.ts'
import { tooOldText } from './local/node-version.ts'
import { hideInvite } from './local/process-title.ts'

/** The imports that `scripts/pack/multiformats.ts` leaves in the bundle. */
const CID_MODULES = ['multiformats/cid', 'multiformats/hashes/digest']
/** The first run of a command compiles its functions, and a second may take another path. */
const TRAINING_RUNS = 2

function launch(): void {
  const args = process.argv.slice(2)
  hideInvite(args)
  const tooOld = tooOldText('cairn')
  if (tooOld !== undefined) {
    const node = newerNode()
    if (node !== undefined) {
      runOn(node)
      return
    }
    process.stderr.write(`error: ${tooOld}\n`)
    process.stderr.write('hint: upgrade Node, and run the same command again\n')
    process.exitCode = 1
    return
  }
  const cache = cacheFolder()
  const compiled = cache === undefined ? undefined : join(cache, 'compiled')
  const command = commandNameIn(args) ?? ''
  if (DATA_COMMANDS.includes(command)) runDataCommand(command, compiled)
  else runModules(compiled)
}

function runDataCommand(command: string, cache: string | undefined): void {
  const { url, resolve } = import.meta
  runScript(
    { url: new URL('data-commands.js', url).href, resolve },
    cache === undefined ? undefined : { prefix: join(cache, 'data'), command, trainingRuns: TRAINING_RUNS }
  )
}

function runModules(cache: string | undefined): void {
  if (cache !== undefined) module.enableCompileCache(cache)
  findAtOnce()
  void import('./main.ts')
}

/**
 * Resolves sibling modules directly. Node would check about a hundred files for symlinks and module type,
 * which costs a tenth of the startup time. The library shares its CID class with the application, but the CLI
 * takes a bundled copy, which loads faster and is the only one in the executable.
 */
function findAtOnce(): void {
  const folder = new URL('.', import.meta.url).href
  module.registerHooks({
    resolve(specifier, context, next) {
      const { parentURL: parent } = context
      const path = CID_MODULES.includes(specifier) ? './multiformats.js' : specifier
      if (!path.startsWith('./') || !parent?.startsWith(folder)) return next(specifier, context)
      return { url: new URL(path, parent).href, format: 'module', shortCircuit: true }
    }
  })
}

launch()
