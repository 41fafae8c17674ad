/** The address of a node's link server, as a start reports it. */
import { reachOf } from '@cairn/core'

export function linkServerText(url: string): string {
  return reachOf(url) === 'machine'
    ? `${url} (only this machine reaches it, so other nodes do not use it; ` +
        'for everybody, start with --links 0.0.0.0:7491)'
    : `${url} (it serves nothing else; open that port in your firewall)`
}
