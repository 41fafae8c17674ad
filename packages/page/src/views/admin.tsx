/** The admin console, for the owner of the node. */
import { client, isOwner } from '../state/state.ts'
import { Access, Links } from './access.tsx'
import { Backups } from './backups.tsx'
import { Buckets } from './buckets.tsx'
import { Graphs } from './graphs.tsx'

export function Admin() {
  if (client.value === undefined || !isOwner.value) {
    return <p class="panel">Sign in with this node's token to manage it.</p>
  }
  return (
    <>
      <Buckets />
      <Access client={client.value} />
      <Links />
      <Backups />
      <Graphs />
    </>
  )
}
