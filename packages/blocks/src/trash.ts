/** Undoable edits. A separate entry point, so that a browser loads them only on demand. */
export type { EditedBucket } from './trash/batches.ts'
export { editPaths } from './trash/edit.ts'
export { isFullyRestored, restoreEntry } from './trash/restore.ts'
