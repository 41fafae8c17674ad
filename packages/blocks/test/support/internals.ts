/** Parts of this package that tests in other folders need, and that it does not export. */
export { expiryOf } from '../../src/bucket/lifecycle.ts'
export { MERGE_LIMITS } from '../../src/bucket/merge-plan.ts'
