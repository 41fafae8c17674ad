/**
 * Test worker: runs the files that the runner sends, one after the other. A file has ended when the event
 * loop is empty, which is when a process of its own would exit, so an open handle is still noticed.
 */
import { flushCompileCache } from 'node:module'
import { pathToFileURL } from 'node:url'
import { type Assignment, endLine } from './protocol.ts'

/** Node's exit code for a top-level await that never settles. */
const UNSETTLED_AWAIT = 13

async function run({ path, preloads, env }: Assignment): Promise<void> {
  for (const name of Object.keys(process.env)) delete process.env[name]
  Object.assign(process.env, env)
  process.argv[1] = path
  // uvu would run the suites of earlier files again.
  if ('UVU_QUEUE' in globalThis) Object.assign(globalThis, { UVU_QUEUE: [[null]] })
  let isLoaded = false
  process.once('beforeExit', () => {
    if (!isLoaded) process.exit(UNSETTLED_AWAIT)
    process.channel?.ref()
    process.stdout.write(endLine(Number(process.exitCode ?? 0)))
  })
  for (const module of [...preloads, path]) await import(pathToFileURL(module).href)
  isLoaded = true
  flushCompileCache() // otherwise other workers compile the same modules until this one exits
}

process.on('message', (message: Assignment | 'exit') => {
  process.channel?.unref()
  if (message !== 'exit') void run(message) // an unhandled rejection ends the process with code 1
})
process.channel?.ref()
