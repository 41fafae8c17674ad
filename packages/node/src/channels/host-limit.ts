/** Per-host concurrency limit, so that one host cannot exhaust a shared resource. */
import type { Multiaddr } from '@multiformats/multiaddr'

export interface HostLimit {
  /** Takes a permit for a host. Returns its release function, or undefined if the host is at its limit. */
  acquire(address: Multiaddr): (() => void) | undefined
}

export function createHostLimit(max: number): HostLimit {
  const open = new Map<string, number>()
  return {
    acquire(address) {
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
