/**
 * Where the published command begins: where Node is too old it fetches another, or says so. It keeps compiled
 * code, which halves the time that a command takes to start. Imports nothing that an old Node lacks.
 */
import module from 'node:module'
import { join } from 'node:path'
import { cacheFolder } from './local/caches.ts'
import { newerNode, runOn } from './local/node-fallback.ts'
import { tooOldText } from './local/node-version.ts'
import { hideInvite } from './local/process-title.ts'

function launch(): void {
  hideInvite(process.argv.slice(2))
  const tooOld = tooOldText('cairn')
  if (tooOld !== undefined) {
    const node = newerNode()
    if (node !== undefined) {
      runOn(node)
      return
    }
    process.stderr.write(`error: ${tooOld}\n`)
    process.stderr.write('hint: install it, and run the same command again\n')
    process.exitCode = 1
    return
  }
  const cache = cacheFolder()
  if (cache !== undefined) module.enableCompileCache(join(cache, 'compiled'))
  findAtOnce()
  void import('./main.ts')
}

/**
 * A node is a hundred files beside this one. For each, Node would look whether it is a link, and read which
 * kind of module it is: a tenth of the start.
 */
function findAtOnce(): void {
  const folder = new URL('.', import.meta.url).href
  module.registerHooks?.({
    resolve(specifier, context, next) {
      const { parentURL: parent } = context
      if (!specifier.startsWith('./') || !parent?.startsWith(folder)) return next(specifier, context)
      return { url: new URL(specifier, parent).href, format: 'module', shortCircuit: true }
    }
  })
}

launch()
