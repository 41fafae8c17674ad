/** Loads `extras.ts` on first use. */
const EXTRAS_URL = '/page/extras.js'

export function loadExtras(): Promise<typeof import('./extras.ts')> {
  return import(EXTRAS_URL).catch((cause: unknown) => {
    throw new Error('A part of this page could not be loaded. Check the connection, and reload.', { cause })
  })
}
