/** Loads `extras.ts` on first use. */

export function loadExtras(): Promise<typeof import('#extras')> {
  return import('#extras').catch((cause: unknown) => {
    throw new Error('A part of this page could not be loaded. Check the connection, and reload.', { cause })
  })
}
