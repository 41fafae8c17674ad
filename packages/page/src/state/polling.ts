/**
 * Status polling: after each event, every second during a repair, and rarely while healthy. A hidden tab
 * makes no requests.
 */
import { CairnError, type Client, type NodeEvent, type NodeStatus } from '@cairn/client'
import { isError } from '@cairn/core'
import { lineOf } from '../text/activity.ts'
import { unansweredRequests } from './api.ts'
import { loadLossImpact } from './loss-impact.ts'
import { countCopies, loadNames, names, namesError } from './names.ts'
import { loadSchedules } from './schedules.ts'
import { connectionError, logActivity, node, updatePeers, updateStatus } from './state.ts'
import { updateSummary } from './summary.ts'

/** Polling interval during a repair, ms. Each poll surveys all nodes. */
const REPAIR_POLL_MS = 1_000
const SETTLED_POLL_MS = 10_000
/** Debounce delay after an event, ms. */
const DEBOUNCE_MS = 200
/** Retry delay after a failed request, ms. */
const RETRY_MS = 2_000

/** Polls until the signal aborts. Calls `onChange` when names may have changed. */
export function startPolling(
  client: Client,
  { signal, onChange }: { signal: AbortSignal; onChange: () => void }
): void {
  let wake = (): void => {}
  const onEvent = (event: NodeEvent): void => {
    logActivity(lineOf(event))
    if (event.type === 'pin' || event.type === 'ref') onChange()
    setTimeout(() => wake(), DEBOUNCE_MS)
  }
  const pause = (ms: number): Promise<void> =>
    new Promise((resolve) => {
      wake = resolve
      setTimeout(resolve, ms)
      signal.addEventListener('abort', () => resolve(), { once: true })
    })
  // The summary covers new or unlocked names only after the next poll.
  const unsubscribe = names.subscribe(() => setTimeout(() => wake(), DEBOUNCE_MS))
  signal.addEventListener('abort', unsubscribe, { once: true })
  // The banner must not outlast the node by a whole pause.
  const onSilence = (): void => {
    if (connectionError.peek() === undefined) setTimeout(() => wake(), DEBOUNCE_MS)
  }
  signal.addEventListener('abort', unansweredRequests.subscribe(onSilence), { once: true })
  void listen(client, { signal, onEvent, onSilence })
  void poll(client, { signal, pause, onChange })
}

interface PollOptions {
  signal: AbortSignal
  pause: (ms: number) => Promise<void>
  onChange: () => void
}

async function listen(
  client: Client,
  { signal, onEvent, onSilence }: { signal: AbortSignal; onEvent(event: NodeEvent): void; onSilence(): void }
): Promise<void> {
  while (!signal.aborted) {
    try {
      for await (const event of client.events({ signal })) onEvent(event)
    } catch {
      // The polling loop gets the same error and reports it.
    }
    onSilence()
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
  }
}

async function poll(client: Client, { signal, pause, onChange }: PollOptions): Promise<void> {
  while (!signal.aborted) {
    let isSettled: boolean
    try {
      const [info, members] = await Promise.all([client.node(), client.peers()])
      if (signal.aborted) return
      // After `cairn key replace`, the encryption key and the names in this page are the old ones.
      if (node.value !== undefined && node.value.id !== info.id) return location.reload()
      node.value = info
      updatePeers(members, Date.now())
      // A status says nothing of a backup that is listed after it.
      if (names.value === undefined || namesError.value !== undefined) await loadNames()
      const listed = names.value
      // Together, so that the verdict never says that all is safe before the backups are known.
      const [safety] = await Promise.all([client.status(), loadSchedules()])
      if (signal.aborted) return
      if (connectionError.value !== undefined) onChange()
      connectionError.value = undefined
      updateStatus(safety, Date.now())
      await updateSummary(client, { status: safety, peers: members }, namesError.value ? undefined : listed)
      isSettled = listed === names.value && (safety.verdict === 'healthy' || waitsForSleepers(safety))
      void loadLossImpact()
      void countCopies()
    } catch (error) {
      if (signal.aborted) return
      reportError(error)
      await pause(RETRY_MS)
      continue
    }
    await pause(isSettled ? SETTLED_POLL_MS : REPAIR_POLL_MS)
  }
}

/** That lasts for hours, and an event announces its end. */
function waitsForSleepers({ absent = [], etaSeconds }: NodeStatus): boolean {
  return !etaSeconds && absent.some(({ state }) => state === 'asleep')
}

function reportError(error: unknown): void {
  const code = CairnError.is(error) ? error.code : undefined
  const needsToken = code === 'UNAUTHORIZED' || code === 'FORBIDDEN'
  const text = isError(error) ? error.message : String(error)
  connectionError.value = { sinceMs: connectionError.value?.sinceMs ?? Date.now(), text, code, needsToken }
}
