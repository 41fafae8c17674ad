/** The text of a request's header. */
import type { IncomingHttpHeaders } from 'node:http'

/** Node joins repeated headers with commas, and so does this for those that Node lists. */
export function headerText(headers: IncomingHttpHeaders, name: string): string | undefined {
  const value = headers[name]
  return Array.isArray(value) ? value.join(',') : value
}
