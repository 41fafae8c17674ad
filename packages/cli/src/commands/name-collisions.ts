/** Others that are called like a new name: whoever meant one of them hears of it at once. */
import type { Client, Ref } from '@cairn/client'
import { safe } from '../output/format.ts'
import type { Output } from '../output/output.ts'

export async function noteNamesakes(
  client: Client,
  { name, owner, sequence }: Ref,
  out: Output
): Promise<void> {
  if (sequence !== 1) return
  const all = await client.refs.list({ all: true, name })
  for (const other of all) {
    if (other.owner === owner) continue
    out.note(`this is a new ${safe(name)}; there is another, of one node: ${other.owner}/${safe(name)}`)
  }
}
