type Format = 'script' | 'modules'

export const source: string
export const folder: string
export function stampOf(path: string): string | undefined
export function currentBundle(format?: Format): string | undefined
export function ensureBundle(node: string, flags: readonly string[], format?: Format): void
