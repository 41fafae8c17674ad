/** The right to read one name, for routes that also admit tokens without it. */
import type { Principal } from './route.ts'

export function mayReadAll(principal: Principal | undefined): boolean {
  return principal?.may.some((scope) => scope === 'all' || scope === 'read') === true
}

/** @param name as its record stores it */
export function mayRead(principal: Principal | undefined, name: string): boolean {
  return mayReadAll(principal) || principal?.may.some((scope) => scope === `read:${name}`) === true
}
