/** The right to read one name, for routes that also admit tokens without it. */
import type { Principal } from './route.ts'

/** @param name as its record stores it */
export function mayRead(principal: Principal | undefined, name: string): boolean {
  return principal?.may.some((scope) => ['all', 'read', `read:${name}`].includes(scope)) === true
}
