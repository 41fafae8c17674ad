/** Sequential work on independent items, of which one failure must not hold up the others. */

/** @throws the first failure, after the last item */
export async function forEachDespiteFailures<T>(
  items: Iterable<T>,
  work: (item: T) => Promise<unknown>
): Promise<void> {
  const failures: unknown[] = []
  for (const item of items) await work(item).catch((error: unknown) => failures.push(error))
  if (failures.length > 0) throw failures[0]
}
