/**
 * A substitute for `await using`, which Node 22 lacks: resources are closed in reverse order after the test.
 */
export type Use = <T extends AsyncDisposable>(resource: T) => T

export function scoped(test: (use: Use) => Promise<void>): () => Promise<void> {
  return async () => {
    const used: AsyncDisposable[] = []
    try {
      await test((resource) => {
        used.push(resource)
        return resource
      })
    } finally {
      for (const resource of used.reverse()) await resource[Symbol.asyncDispose]()
    }
  }
}
