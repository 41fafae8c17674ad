#!/usr/bin/env node
/**
 * The `cairn` executable. In a clone it runs the sources, with no build or install step. Otherwise it runs
 * the compiled program, which an install from a git URL places at the root.
 */
import { existsSync } from 'node:fs'

const isThere = (path) => existsSync(new URL(path, import.meta.url))

if (isThere('../src/main.ts')) {
  process.env.CAIRN_LAUNCHED_BY = `${process.ppid}` // whatever exits with its parent must watch ours
  process.argv.splice(2, 0, 'packages/cli/src/main.ts')
  await import('../../../scripts/bootstrap.mjs')
} else if (isThere('../../../dist/code/cairn.js')) {
  await import('../../../dist/code/cairn.js')
} else {
  await import('../dist/launch.js')
}
