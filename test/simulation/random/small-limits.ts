/** Odd seeds run with limits so small that a few pins reach them. The others run the shipped program. */
import { compile, type Edit, type Program } from '../machine/bundle.ts'

const SMALL_LIMITS: readonly Edit[] = [
  { file: 'core/src/base/config.ts', find: 'refCacheMax: 2_048', put: 'refCacheMax: 0' },
  { file: 'core/src/base/config.ts', find: 'crowdedClaims: 256', put: 'crowdedClaims: 2' }
]

let compiled: Promise<Program> | undefined

/** Undefined stands for the shipped program. */
export async function programOfSeed(seed: number): Promise<Program | undefined> {
  if (seed % 2 === 0) return undefined
  compiled ??= compile(SMALL_LIMITS)
  return await compiled
}
