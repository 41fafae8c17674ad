/** The settings of a name that go with its root when that leaves the name: to the trash, or to a new name. */
import type { Ref } from './ref-types.ts'
import { retainedRecords } from './retained-blocks.ts'

/** The metadata that belongs to a name's earlier records. */
const HISTORY_KEYS =
  /^(dedup|digests|inline|alone|restated|bucket\.(checked|edit|horizon|log)|(damaged|recovered|root)(\..*)?)$/

export function portableTerms(ref: Ref): Pick<Ref, 'replicas' | 'lifetimeMs' | 'keep' | 'metadata'> {
  const { replicas, lifetimeMs, keep } = ref
  const metadata = Object.fromEntries(Object.entries(ref.metadata).filter(([key]) => !HISTORY_KEYS.test(key)))
  const [digests] = retainedRecords(ref)
  if (digests !== undefined) metadata.digests = `${digests}`
  return { replicas, lifetimeMs, keep, metadata }
}
