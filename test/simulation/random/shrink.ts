/** Delta debugging: removes ever smaller runs of steps, as long as the failure stays. */

/**
 * @param stillFails plays a candidate. Each call costs a whole run, so there are at most `triesMax`
 * @returns the shortest failing list that was found
 */
export async function shrink<T>(
  steps: readonly T[],
  stillFails: (candidate: readonly T[]) => Promise<boolean>,
  triesMax: number
): Promise<readonly T[]> {
  let shortest = steps
  let tries = 0
  for (let size = Math.ceil(steps.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    // From the end, because the steps after a violation cannot matter.
    for (let end = shortest.length; end > 0 && tries < triesMax; end -= size) {
      const candidate = [...shortest.slice(0, Math.max(0, end - size)), ...shortest.slice(end)]
      tries++
      if (await stillFails(candidate)) shortest = candidate
    }
  }
  return shortest
}
