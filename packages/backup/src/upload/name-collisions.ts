/** Notice for a new name that another owner also has, in case the user meant that one. */
import type { Client, Ref } from '@cairn/client'
import { safe } from '@cairn/core'
import type { Reporter } from '../api/context.ts'

export async function warnOfNameCollisions(
  client: Client,
  { name, owner, sequence }: Ref,
  reporter: Reporter
): Promise<void> {
  if (sequence !== 1) return
  const all = await client.refs.list({ trusted: true, name })
  for (const other of all) {
    if (other.owner === owner) continue
    reporter.info(`created a new ${safe(name)}; another owner has one too: ${other.owner}/${safe(name)}`)
  }
}
