/** `List`: a result that can be awaited as an array or iterated as a stream. */

/** `await` yields an array; `for await` streams the items in bounded memory. Lazy, and readable once. */
export interface List<T> extends Promise<T[]>, AsyncGenerator<T, void, undefined> {}

export function listOf<T>(begin: () => AsyncGenerator<T, void, undefined>): List<T> {
  let items: AsyncGenerator<T, void, undefined> | undefined
  let all: Promise<T[]> | undefined
  const generator = () => {
    items ??= begin()
    return items
  }
  const array = () => {
    all ??= Array.fromAsync(generator())
    return all
  }
  const list: List<T> = {
    // biome-ignore lint/suspicious/noThenProperty: a list can be awaited
    then: (resolved, rejected) => array().then(resolved, rejected),
    catch: (rejected) => array().catch(rejected),
    finally: (settled) => array().finally(settled),
    next: () => generator().next(),
    return: (value) => generator().return(value),
    throw: (error) => generator().throw(error),
    [Symbol.asyncIterator]: () => list,
    [Symbol.asyncDispose]: async () => void (await generator().return()),
    [Symbol.toStringTag]: 'List'
  }
  return list
}

/** A list that arrives in a single response. */
export function listOfAll<T>(load: () => Promise<readonly T[]>): List<T> {
  return listOf(async function* () {
    yield* await load()
  })
}
