/** Minimal container root file system: the executable and the shared libraries it links to. */
import { execFileSync } from 'node:child_process'
import { chmodSync, copyFileSync, mkdirSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** World-writable with the sticky bit. */
const SHARED = 0o1777

export function layRoot(program: string, root: string): void {
  rmSync(root, { recursive: true, force: true })
  const request = execFileSync('ldd', [program]).toString()
  for (const path of [program, ...(request.match(/\/\S+/g) ?? [])]) {
    const to = join(root, path === program ? 'cairn' : path)
    mkdirSync(dirname(to), { recursive: true })
    copyFileSync(path, to)
  }
  mkdirSync(join(root, 'data'), { mode: 0o700 })
  mkdirSync(join(root, 'tmp'))
  chmodSync(join(root, 'tmp'), SHARED)
}
