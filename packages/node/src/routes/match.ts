/** Matching of a request's method and path against a list of routes. */
import type { Route } from './route.ts'

export interface Match<R = Route> {
  route: R
  /** Values of the path's parameters. */
  params: Record<string, string>
}

/** The route of a request, or the methods that its path has, if any. HEAD is GET without the body. */
export function matchRoute<R extends Route>(
  routes: readonly R[],
  method: string,
  path: string
): Match<R> | { methods: string[] } {
  const wanted = method === 'HEAD' ? 'GET' : method
  const methods: string[] = []
  const segments = path.split('/')
  for (const route of routes) {
    const pattern = patternOf(route)
    if (!matches(pattern, segments)) continue
    if (route.method === wanted) return { route, params: paramsOf(pattern, segments) }
    methods.push(...(route.method === 'GET' ? ['GET', 'HEAD'] : [route.method]))
  }
  return { methods }
}

/** The segments of each route's path. Every request is compared with about a hundred of them. */
const patterns = new WeakMap<Route, readonly string[]>()

function patternOf(route: Route): readonly string[] {
  return patterns.getOrInsertComputed(route, () => route.path.split('/'))
}

const isParameter = (name: string): boolean => name[0] === ':' || name[0] === '*'

function matches(pattern: readonly string[], segments: readonly string[]): boolean {
  const takesRest = segments.length > pattern.length && pattern.at(-1)?.[0] === '*'
  if (segments.length !== pattern.length && !takesRest) return false
  return pattern.every((name, i) => name === segments[i] || isParameter(name))
}

function paramsOf(pattern: readonly string[], segments: readonly string[]): Record<string, string> {
  const params: Record<string, string> = {}
  for (const [i, name] of pattern.entries()) {
    if (!isParameter(name)) continue
    params[name.slice(1)] = decoded(name[0] === '*' ? segments.slice(i).join('/') : (segments[i] as string))
  }
  return params
}

function decoded(segment: string): string {
  try {
    return decodeURIComponent(segment)
  } catch {
    return segment // invalid percent-encoding: validation of the parameter reports it
  }
}
