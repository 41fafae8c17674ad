/** Browser stub of `direct.ts`: pages read all blocks through the configured nodes. */
export const BACKOFF_MS = 0

export const createDirect = (): undefined => undefined
export const slotFor = (): undefined => undefined
