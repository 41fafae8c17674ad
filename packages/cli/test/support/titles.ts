/** The title of a state, as the manual gives it: `NAME@2026-01-31T120000`. */
export function titleAt(name: string, atMs: number): string {
  return `${name}@${new Date(atMs).toISOString().slice(0, 19).replaceAll(':', '')}`
}
