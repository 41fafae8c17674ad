/** The consistency check as the last step of a test. */
import type { FsckReport } from '@cairn/blocks'
import * as assert from 'uvu/assert'
import { eventually } from './nodes.ts'

interface Checkable {
  fsck(options?: { repair?: boolean }): Promise<FsckReport>
}

/** The first report that covers all nodes. One that has just started may not list its names yet. */
export async function completeFsck(target: Checkable, options?: { repair: boolean }): Promise<FsckReport> {
  let report!: FsckReport
  const isComplete = async (): Promise<boolean> => {
    report = await target.fsck(options)
    return report.verdict !== 'incomplete' && !report.obstacles.some((one) => one.includes('did not'))
  }
  await eventually(isComplete, () => `a complete check: ${report.obstacles.join('; ')}`)
  return report
}

export async function assertConsistent(target: Checkable): Promise<FsckReport> {
  const report = await completeFsck(target)
  assert.is(report.verdict, 'consistent', JSON.stringify(report))
  return report
}
