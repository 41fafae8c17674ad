/**
 * The conformance suite for `Store` implementations: `for (const [name, check] of storeContract(open))
 * test(name, check)`. Tests of other packages import its samples as `@cairn/store/contract`.
 */
import type { BlockKey } from '@cairn/core'
import { blockChecks } from './block-checks.ts'
import { claimChecks } from './claim-checks.ts'
import { limitChecks } from './limit-checks.ts'
import { mirrorChecks } from './mirror-checks.ts'
import { type ContractOptions, type Opened, ROOMY_BYTES } from './samples.ts'
import { changeChecks, listChecks } from './slot-checks.ts'
import { collectChecks, forgetChecks } from './tombstone-checks.ts'

export { type ContractOptions, type Opened, sameSlot, sampleBlock, sampleClaim } from './samples.ts'

export type Fact = readonly [description: string, check: () => Promise<void>]
type OpenStore = (options: ContractOptions) => Promise<Opened>

export function storeContract(open: OpenStore): Fact[] {
  const groups = [blockChecks, claimChecks, collectChecks, forgetChecks, mirrorChecks, listChecks]
  return [...groups, changeChecks, limitChecks].flatMap(Object.entries).map(([description, check]) => {
    const run = async (): Promise<void> => {
      const lost: BlockKey[] = []
      const opened = await open({ capacity: ROOMY_BYTES, onLost: (key) => lost.push(key) })
      try {
        await check(opened, lost)
      } finally {
        await opened.close()
      }
    }
    return [description, run]
  })
}
