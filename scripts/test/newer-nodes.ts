/**
 * The test files that also run on the pinned Node 24 and 26. Both run the tests of what Node does not
 * document (docs/internals/runtime.md), and the newest also those of the code that uses most of
 * Node's modules.
 */
import { join } from 'node:path'
import type { TestFile } from './find.ts'

const UNDOCUMENTED = [
  /^packages\/blocks\/test\/(?:hashing|memory|zstd)\//,
  /^packages\/client\/test\/post/,
  /^packages\/node\/test\/channels\/tls\.ts/
]
const MODULES = [
  /^packages\/(?:store|client)\//,
  /^packages\/blocks\/test\/(?:digests|disk)\//,
  /^packages\/gateway\/test\/(?:serve|load|s3\/(?:serve|objects|multipart))/,
  /^packages\/node\/test\/(?:net\/(?:control|joining|transport)|channels\/|home\/lock)/,
  /^packages\/node\/test\/(?:perform|blocks\/block-server)/,
  /^packages\/cli\/test\/(?:output\/format|session\/(?:home|parse)|local\/run-servers)/
]
/** Of the long tests of those modules, CI repeats only HTTPS and the hashing threads. */
const LONG_SAMPLE = /\/local\/run-servers|\/digests\/digests/

export interface NodeRun {
  /** The Node binary. */
  node: string
  /** Follows the name of each file in the report. */
  suffix: string
  files: TestFile[]
}

export function onNewerNodes(root: string, files: readonly TestFile[], isRelease: boolean): NodeRun[] {
  const matching = (patterns: RegExp[]) => files.filter(({ path }) => patterns.some((one) => one.test(path)))
  const on = (major: number, some: TestFile[]): NodeRun => ({
    node: join(root, `test/node${major}/node_modules/node-${process.platform}-${process.arch}/bin/node`),
    suffix: ` on Node ${major}`,
    files: [...new Set([...matching(UNDOCUMENTED), ...some])]
  })
  const modules = matching(MODULES).filter(({ path, quick }) => isRelease || quick || LONG_SAMPLE.test(path))
  return [on(24, []), on(26, modules)]
}
