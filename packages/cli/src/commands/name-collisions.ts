/** Notice for a new name that another owner also has, in case the user meant that one. */
import type { Client, Ref } from '@cairn/client'
import { safe } from '../output/format.ts'
import type { Output } from '../output/output.ts'

export async function warnOfNameCollisions(
  client: Client,
  { name, owner, sequence }: Ref,
  out: Output
): Promise<void> {
  if (sequence !== 1) return
  const all = await client.refs.list({ trusted: true, name })
  for (const other of all) {
    if (other.owner === owner) continue
    out.info(`created a new ${safe(name)}; another owner has one too: ${other.owner}/${safe(name)}`)
  }
}
