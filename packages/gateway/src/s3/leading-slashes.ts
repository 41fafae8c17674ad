/**
 * Keys with a leading slash. AWS stores them as they are. A bucket with `dropsLeadingSlashes` follows MinIO:
 * `/a//b` means `a/b`, whereas prefixes of listings stay literal. Other keys need no read of the settings.
 */
import { type UnsignedRequest, unsignedSettings } from './shared-snapshot.ts'

/** The key that a client means. Resolve it before authorization, which must judge the object itself. */
export async function resolveKey(request: UnsignedRequest, key: string): Promise<string> {
  if (!key.startsWith('/') || !(await unsignedSettings(request))?.dropsLeadingSlashes) return key
  // A key of only slashes names no object, and must not come to mean the bucket.
  return key.replace(/\/+/g, '/').slice(1) || key
}
