import { execFileSync } from 'node:child_process'

/** The path of an installed browser that tests can drive, or undefined. */
export function browserHere(): string | undefined {
  try {
    return execFileSync('sh', ['-c', 'command -v chromium || command -v google-chrome'], {
      encoding: 'utf8'
    }).trim()
  } catch {
    return undefined // no such command
  }
}
