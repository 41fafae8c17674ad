/** Node-only entry point: conversion between files on disk and block trees. */
export {
  diskError,
  systemCode,
  systemErrorText
} from './disk/error.ts'
export { setMode } from './disk/mode.ts'
export { diskPath } from './disk/path.ts'
export type { WalkedEntry } from './disk/read-ahead.ts'
export { sameContent } from './disk/resume.ts'
export { unlockDirectory } from './disk/unlock.ts'
export { type Ignores, type LeftOut, type WalkPathOptions, walkPath } from './disk/walk-path.ts'
export type { WriteProgress, WriteTreeOptions, Written } from './disk/write-job.ts'
export { writeTree } from './disk/write-tree.ts'
