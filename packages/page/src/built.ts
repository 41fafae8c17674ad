/**
 * Placeholder for the built web UI. `scripts/page.ts` replaces its compiled output in a published package.
 */
import { CairnError } from '@cairn/core'
import type { PageFile } from './file.ts'

export async function builtPage(): Promise<readonly PageFile[]> {
  throw new CairnError('NOT_FOUND', 'this build of Cairn has no web UI', { hint: 'run npm run build' })
}
