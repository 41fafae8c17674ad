/**
 * Staggered connection attempts, as in Happy Eyeballs (RFC 8305): the next one starts when the previous one
 * has failed or is late, and the first success wins.
 */

/** @throws the error of the first attempt if all fail */
export async function raceRoutes<Route, Result>(
  routes: readonly Route[],
  attempt: (route: Route) => Promise<Result>,
  staggerMs: number
): Promise<Result> {
  const attempts: Promise<Result>[] = []
  for (const route of routes) {
    const started = attempt(route)
    attempts.push(started)
    const { promise: hasSucceeded, resolve } = Promise.withResolvers<boolean>()
    const timer = setTimeout(resolve, staggerMs, false).unref()
    for (const one of attempts)
      one.then(
        () => resolve(true),
        () => one === started && resolve(false)
      )
    if (await hasSucceeded.finally(() => clearTimeout(timer))) break
  }
  return Promise.any(attempts).catch(({ errors }: AggregateError) => Promise.reject(errors[0]))
}
