/** Detection of nodes that predate the formats of 0.5.1, by their gossiped versions. */
import { withoutFeatures } from '@cairn/core'

/** The first release of 0.5.0 or earlier among the versions. */
export function olderReleaseAmong(versions: readonly string[]): string | undefined {
  return versions.map(withoutFeatures).find((release) => /^0\.([0-4]\.\d+|5\.0)$/.test(release))
}
