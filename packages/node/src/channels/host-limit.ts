/** Per-host concurrency limit, so that one host cannot exhaust a shared resource. */
import type { Multiaddr } from '@multiformats/multiaddr'

export interface PerHost {
  /** Takes a permit for a host. Returns its release function, or undefined if the host is at its limit. */
  enter(address: Multiaddr): (() => void) | undefined
}

export function perHost(max: number): PerHost {
  const open = new Map<string, number>()
  return {
    enter(address) {
      const host = address.getComponents()[0]?.value ?? ''
      const count = open.get(host) ?? 0
      if (count >= max) return undefined
      open.set(host, count + 1)
      let isOpen = true
      return () => {
        if (!isOpen) return
        isOpen = false
        const left = (open.get(host) ?? 1) - 1
        if (left === 0) open.delete(host)
        else open.set(host, left)
      }
    }
  }
}
