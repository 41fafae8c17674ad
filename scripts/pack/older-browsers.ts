/** Stand-ins for what older browsers lack. The bundler substitutes them, so no global changes. */

function withResolvers<T>(): PromiseWithResolvers<T> {
  const settle = {} as Omit<PromiseWithResolvers<T>, 'promise'>
  const promise = new Promise<T>((resolve, reject) => Object.assign(settle, { resolve, reject }))
  return { promise, ...settle }
}

function groupBy<K, T>(items: Iterable<T>, keyOf: (item: T) => K): Map<K, T[]> {
  const groups = new Map<K, T[]>()
  for (const item of items) {
    const key = keyOf(item)
    const group = groups.get(key)
    if (group === undefined) groups.set(key, [item])
    else group.push(item)
  }
  return groups
}

export { groupBy as 'Map.groupBy', withResolvers as 'Promise.withResolvers' }
