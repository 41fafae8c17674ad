export const SUPPORTED: readonly [number, number]
export const PREFERRED: readonly [number, number]
export function packageFor(system: string): string
export function binaryFor(system: string): string
export function versionFor(major: number, system: string): string
export function pinnedVersion(major: number): string
export function pinnedNode(major: number, system?: string): string
export function preferredMajor(): number | undefined
