/** Parts of this package that tests and benchmarks in other folders need, and that it does not export. */
export { commonParent } from '../../src/files/sources.ts'
export { readRecord, writeRecord } from '../../src/policy/schedules.ts'
export { confirmState, runBackup } from '../../src/schedules/scheduled-run.ts'
