/** Opens a sign-in link in the user's browser, without showing it to other users of the machine. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as wait } from 'node:timers/promises'
import { servePrivateRedirect } from './private-redirect.ts'

interface Opener {
  command: string
  args: string[]
  input?: string
}

/** Each platform's command for opening a URL in the default browser. */
const OPENERS: Partial<Record<NodeJS.Platform, (url: string) => Opener>> = {
  // Every user of a Mac can read the arguments of `open`, but not the input of a script.
  darwin: (url) => ({ command: 'osascript', args: ['-'], input: `open location ${JSON.stringify(url)}\n` }),
  win32: (url) => ({ command: 'rundll32', args: ['url.dll,FileProtocolHandler', url] })
}
/** The wait for the browser's first request, ms. A cold start from a hard disk can take a minute. */
const BROWSER_START_MS = 120_000

/** Returns false if no browser has started. */
export async function startBrowser(link: string, signal: AbortSignal): Promise<boolean> {
  const hasScreen = process.platform in OPENERS || process.env.DISPLAY || process.env.WAYLAND_DISPLAY
  if (!hasScreen) return false // a text browser would take over the terminal
  if (process.platform !== 'linux') return (await startOpener(link)) !== undefined
  const redirect = await servePrivateRedirect(link)
  const finished = new AbortController()
  try {
    const opener = await startOpener(redirect.url)
    if (opener === undefined) return false
    const timeout = wait(BROWSER_START_MS, false, { signal: AbortSignal.any([signal, finished.signal]) })
    return await Promise.race([redirect.followed.then(() => true), opener.failed.then(() => false), timeout])
  } finally {
    finished.abort()
    redirect.close()
  }
}

/** Undefined if the command is not installed. An opener that succeeds may exit before the browser starts. */
function startOpener(url: string): Promise<{ failed: Promise<void> } | undefined> {
  const { command, args, input } = OPENERS[process.platform]?.(url) ?? { command: 'xdg-open', args: [url] }
  const child = spawn(command, args, { detached: true, stdio: ['pipe', 'ignore', 'ignore'] })
  child.unref()
  const failed = new Promise<void>((resolve) => {
    child.once('exit', (code) => code !== 0 && resolve())
    child.stdin.on('error', () => resolve()).end(input)
  })
  return once(child, 'spawn').then(
    () => ({ failed }),
    () => undefined
  )
}
