/**
 * This machine's IP addresses. Listing them takes a file descriptor, so it fails while the process has none
 * left. The last answer then stands.
 */
import { networkInterfaces } from 'node:os'

export interface InterfaceAddress {
  /** The name of the interface, such as `eth0`. */
  name: string
  address: string
  family: 'IPv4' | 'IPv6'
  internal: boolean
  /** The address with the length of its prefix. */
  cidr: string | null
  mac: string
}

/** Wraps a query of the system, so that it repeats its last result when the system refuses. */
export function withLastKnown<T>(query: () => T[]): () => T[] {
  let known: T[] = []
  return () => {
    try {
      known = query()
    } catch (error) {
      if ((error as NodeJS.ErrnoException).syscall === undefined) throw error
    }
    return known
  }
}

export const interfaceAddresses = withLastKnown((): InterfaceAddress[] =>
  Object.entries(networkInterfaces()).flatMap(([name, all = []]) => all.map((one) => ({ ...one, name })))
)
