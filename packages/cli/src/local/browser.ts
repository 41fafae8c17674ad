/** Opens a sign-in link in the user's browser, without showing it to other users of the machine. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as wait } from 'node:timers/promises'
import { servePrivateRedirect } from './private-redirect.ts'

/** Each platform's command for opening a URL in the default browser. */
const OPENERS: Partial<Record<NodeJS.Platform, readonly string[]>> = {
  darwin: ['open'],
  win32: ['rundll32', 'url.dll,FileProtocolHandler']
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
  const [command = '', ...args] = OPENERS[process.platform] ?? ['xdg-open']
  const child = spawn(command, [...args, url], { detached: true, stdio: 'ignore' })
  child.unref()
  const failed = new Promise<void>((resolve) => child.once('exit', (code) => code !== 0 && resolve()))
  return once(child, 'spawn').then(
    () => ({ failed }),
    () => undefined
  )
}
