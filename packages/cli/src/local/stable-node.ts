/** A path to Node for service units, chosen so that it survives upgrades and cache cleaning. */
import { existsSync } from 'node:fs'
import { join, sep } from 'node:path'

/**
 * `process.execPath` has its links resolved, so with Homebrew or Snap it names one version's folder; their
 * version-independent link is used instead. A Node in Cairn's cache must be copied to the data directory.
 */
export function stableNode(
  execPath: string,
  {
    home,
    cache,
    exists = existsSync
  }: { home: string; cache?: string | undefined; exists?(path: string): boolean }
): { path: string; copyFrom?: string } {
  if (cache !== undefined && execPath.startsWith(cache + sep)) {
    return { path: join(home, 'runtime', 'node'), copyFrom: execPath }
  }
  const linked = execPath
    .replace(/\/Cellar\/([^/]+)\/[^/]+\//, '/opt/$1/')
    .replace(/^(\/snap\/[^/]+)\/\d+\//, '$1/current/')
  return { path: exists(linked) ? linked : execPath }
}
