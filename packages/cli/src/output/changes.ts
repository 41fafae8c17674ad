/** Output of the differences between two trees. */
import type { Change } from '@cairn/client'
import { plural, safe } from './format.ts'
import type { Output } from './output.ts'

export function printChange(out: Output, change: Change): void {
  out.result(change, () => `${change.what.padEnd(8)} ${safe(change.path || '.')}`)
}

/** Prints each change and their number. */
export async function printChanges(out: Output, changes: AsyncIterable<Change>): Promise<void> {
  let count = 0
  for await (const change of changes) {
    printChange(out, change)
    count++
  }
  out.info(plural(count, 'change'))
}
