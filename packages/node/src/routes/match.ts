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
  for (const route of routes) {
    const params = matchPath(route.path, path)
    if (params === undefined) continue
    if (route.method === wanted) return { route, params }
    methods.push(...(route.method === 'GET' ? ['GET', 'HEAD'] : [route.method]))
  }
  return { methods }
}

function matchPath(pattern: string, path: string): Record<string, string> | undefined {
  const names = pattern.split('/')
  const segments = path.split('/')
  const takesRest = names.at(-1)?.startsWith('*') === true && segments.length > names.length
  if (takesRest) segments.push(segments.splice(names.length - 1).join('/'))
  if (names.length !== segments.length) return undefined
  const params: Record<string, string> = {}
  for (const [i, name] of names.entries()) {
    const segment = segments[i] as string
    if (/^[:*]/.test(name)) params[name.slice(1)] = decoded(segment)
    else if (name !== segment) return undefined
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
