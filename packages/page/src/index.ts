/** Entry point: the static assets of the web UI. */

export { builtPage } from '#built'
export type { PageFile } from './file.ts'
