/** The settings of a name that go with its root when that leaves the name: to the trash, or to a new name. */

import { HISTORY_FIELDS, withFields, withoutFields } from '@cairn/core'
import type { Ref } from './ref-types.ts'
import { retainedRecords } from './retained-blocks.ts'

export function portableTerms(ref: Ref): Pick<Ref, 'replicas' | 'lifetimeMs' | 'keep' | 'metadata'> {
  const { replicas, lifetimeMs, keep } = ref
  const [digests] = retainedRecords(ref)
  const metadata = withFields(withoutFields(ref.metadata, ...HISTORY_FIELDS), {
    digests: digests && [`${digests}`]
  })
  return { replicas, lifetimeMs, keep, metadata }
}
