export type {
  /** @deprecated Use `ObjectAttributes`. */
  ObjectAttributes as ObjectFacts
} from '@cairn/blocks'
export type * from './access.ts'
export type * from './buckets.ts'
export type * from './counters.ts'
export type * from './disks.ts'
export type * from './files.ts'
export {
  /** @deprecated Use `INLINE_FILE_BYTES_MAX`. */
  INLINE_FILE_BYTES_MAX as CARRIED_BYTES_MAX
} from './files.ts'
export type {
  /** @deprecated Use `MirrorRequest`. */
  MirrorRequest as MirrorAsked,
  /** @deprecated Use `PromoteRequest`. */
  PromoteRequest as PromoteAsked
} from './mirrors.ts'
export type * from './node.ts'
export type {
  /** @deprecated Use `PinDetails`. */
  PinDetails as PinFacts,
  /** @deprecated Use `PinRequest`. */
  PinRequest as PinAsked,
  /** @deprecated Use `PinSelector`. */
  PinSelector as PinMeant
} from './node.ts'
export type * from './options.ts'
export type {
  /** @deprecated Use `RefRequest`. */
  RefRequest as RefAsked
} from './refs.ts'
export type * from './traffic.ts'
