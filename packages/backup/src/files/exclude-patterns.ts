/**
 * Conversion of an `--exclude` argument to a gitignore line. It does not depend on the current folder,
 * because later and scheduled backups use the same argument.
 */
import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join, resolve, sep } from 'node:path'

const segmentsOf = (path: string): string[] => resolve(path).normalize('NFC').replace(/\/$/, '').split(sep)

/** For the folder `~/in`, `./cache`, `in/cache`, `~/in/cache` and its full path become `/cache`. */
export function gitignoreLine(argument: string, root: string): string {
  const negation = argument.startsWith('!') ? '!' : ''
  const pattern = argument.slice(negation.length).normalize('NFC')
  const line = pattern.replace(/^\.\//, '/').replace(/^#/, '\\#')
  const [first = ''] = pattern.replace(/^\.?\//, '').split('/')
  // Git's reading comes first: `app/cache` means `app/app/cache` if the folder has such a subfolder.
  if (first !== '..' && existsSync(join(root, first))) return negation + line
  const path = pattern.replace(/^(\.\.?\/)+/, '').replace(/^~(?=\/)/, () => segmentsOf(homedir()).join('/'))
  const prefix = segmentsOf(root)
    .map((_, i, all) => `${all.slice(i).join('/')}/`)
    .find((tail) => path.startsWith(tail) && path !== tail)
  return negation + (prefix === undefined ? line : `/${path.slice(prefix.length)}`)
}
