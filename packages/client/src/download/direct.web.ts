/**
 * In browsers blocks come through the nodes that were given: a page may not ask others, and need not load
 * what finds out who holds a block. Node's half is direct.ts; package.json's `#direct` chooses.
 */
export const REST_MS = 0

export const createDirect = (): undefined => undefined
export const slotFor = (): undefined => undefined
