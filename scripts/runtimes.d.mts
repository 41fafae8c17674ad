export function packageFor(system: string): string
export function binaryFor(system: string): string
export function pinnedVersion(system?: string): string
export function pinnedNode(system?: string): string
