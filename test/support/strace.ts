/** Availability check for strace, which tests use to inject system call faults. */
import { execFileSync } from 'node:child_process'

export function hasStrace(): boolean {
  try {
    execFileSync('strace', ['-qq', '-o', '/dev/null', 'true'], { stdio: 'ignore' })
    return true
  } catch {
    return false
  }
}
