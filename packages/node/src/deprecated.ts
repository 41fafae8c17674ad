/** Deprecated names from earlier releases. */
import { type Budget, createSemaphore } from './base/semaphore.ts'

/** @deprecated Use `createSemaphore`. */
export const budget: (total: number) => Budget = (total) => createSemaphore(total)

export type {
  /** @deprecated Use `ObjectAttributes`. */
  ObjectAttributes as ObjectFacts
} from '@cairn/blocks'
export {
  /** @deprecated Use `INLINE_FILE_BYTES_MAX`. */
  INLINE_FILE_BYTES_MAX as CARRIED_BYTES_MAX
} from './api/files.ts'
export type {
  /** @deprecated Use `MirrorRequest`. */
  MirrorRequest as MirrorAsked,
  /** @deprecated Use `PromoteRequest`. */
  PromoteRequest as PromoteAsked
} from './api/mirrors.ts'
export type {
  /** @deprecated Use `PinDetails`. */
  PinDetails as PinFacts,
  /** @deprecated Use `PinRequest`. */
  PinRequest as PinAsked,
  /** @deprecated Use `PinSelector`. */
  PinSelector as PinMeant
} from './api/node.ts'
export type {
  /** @deprecated Use `RefRequest`. */
  RefRequest as RefAsked
} from './api/refs.ts'
export type {
  /** @deprecated Use `HomeInfo`. */
  HomeInfo as HomeFacts
} from './home/home.ts'
export {
  /** @deprecated Use `inProcessClient`. */
  inProcessClient as clientInside
} from './in-process/client.ts'
