/** Containment of one local path in another. */
import { isAbsolute, relative, sep } from 'node:path'

/** The names that lead from `root` to `path`. Undefined if the path lies outside. */
export function pathBelow(root: string, path: string): string[] | undefined {
  const below = relative(root, path)
  const names = below === '' ? [] : below.split(sep)
  return names[0] === '..' || isAbsolute(below) ? undefined : names
}
