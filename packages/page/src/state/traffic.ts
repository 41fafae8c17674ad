/** Polling of the paths and the repair rates, while a map of the network is shown. */
import { useEffect, useState } from 'preact/hooks'
import type { Traffic } from '../text/network-map.ts'
import { api } from './api.ts'
import { status } from './state.ts'

/** Pauses between polls, ms. Each poll asks all nodes, and rates are measured over five seconds. */
const REPAIR_POLL_MS = 2_000
const HEALTHY_POLL_MS = 5_000

/** Has neither field before the first answer. After a failure no earlier figure is shown as current. */
export function useTraffic(from: string): { traffic?: Traffic; error?: Error } {
  const [latest, setLatest] = useState<{ from: string; traffic?: Traffic; error?: Error }>()
  useEffect(() => {
    let isStopped = false
    const poll = async (): Promise<void> => {
      if (isStopped) return
      if (document.visibilityState === 'visible') {
        const result = await api<Traffic>('GET', `nodes/traffic?${new URLSearchParams({ from })}`).then(
          (traffic) => ({ traffic }),
          (error: Error) => ({ error })
        )
        if (!isStopped) setLatest({ from, ...result })
      }
      setTimeout(poll, status.value?.verdict === 'healthy' ? HEALTHY_POLL_MS : REPAIR_POLL_MS)
    }
    void poll()
    return () => {
      isStopped = true
    }
  }, [from])
  return latest?.from === from ? latest : {}
}
