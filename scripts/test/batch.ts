/**
 * Batch runner: runs several test files in one process with one summary, because starting Node for each would
 * take longer than the tests.
 */
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

const shared = globalThis as unknown as { UVU_DEFER: number; UVU_INDEX: number; UVU_QUEUE: [string][] }
shared.UVU_DEFER = 1 // must be set before uvu loads, or it runs each suite separately
const { exec } = await import('uvu')
for (const [index, path] of process.argv.slice(2).entries()) {
  shared.UVU_INDEX = index
  shared.UVU_QUEUE[index] = [path]
  await import(pathToFileURL(resolve(path)).href)
}
await exec()
