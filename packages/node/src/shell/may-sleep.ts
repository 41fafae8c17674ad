/** The decision whether nodes may sleep: be offline for days, while their copies are not replaced. */
import { isAmongFriends } from '../home/network.ts'
import type { Shell } from './shell.ts'

export function mayNodesSleep({ network }: Pick<Shell, 'network'>): boolean {
  return isAmongFriends(network)
}
