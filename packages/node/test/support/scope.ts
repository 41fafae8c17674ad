/** A test whose helpers open resources. Those are closed in reverse order after it. */
export type Use = <T extends AsyncDisposable>(resource: T) => T

export function scoped(test: (use: Use) => Promise<void>): () => Promise<void> {
  return async () => {
    await using resources = new AsyncDisposableStack()
    await test((resource) => resources.use(resource))
  }
}
