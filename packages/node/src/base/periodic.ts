/** Periodic background task, with exponential backoff after failures. */

/** The longest backoff, ms. Failures usually last until a node returns. */
const BACKOFF_MAX_MS = 60_000

/** Runs never overlap. Returns the function that stops them. */
export function runPeriodically(
  intervalMs: number,
  task: () => Promise<void>,
  onFailure: (error: unknown) => void
): () => void {
  let delayMs = intervalMs
  let isStopped = false
  const run = async (): Promise<void> => {
    try {
      await task()
      delayMs = intervalMs
    } catch (error) {
      delayMs = Math.min(2 * delayMs, BACKOFF_MAX_MS)
      if (!isStopped) onFailure(error)
    }
    if (!isStopped) timer = setTimeout(run, delayMs).unref()
  }
  let timer = setTimeout(run, delayMs).unref()
  return () => {
    isStopped = true
    clearTimeout(timer)
  }
}
