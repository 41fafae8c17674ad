import { execFileSync } from 'node:child_process'

/** Debian's headless build of Chromium needs a third less CPU time. Its wrapper script drops signals. */
const BROWSERS = ['/usr/lib/chromium/chromium-headless-shell', 'chromium', 'google-chrome']

/** The path of an installed browser that tests can drive, or undefined. */
export function browserHere(): string | undefined {
  const script = BROWSERS.map((name) => `command -v ${name}`).join(' || ')
  try {
    return execFileSync('sh', ['-c', script], { encoding: 'utf8' }).trim()
  } catch {
    return undefined // no such command
  }
}
