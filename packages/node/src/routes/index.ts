/** The routes that need only a node, and the parts from which the gateway defines its own. */
import { ACCESS_ROUTES } from './access.ts'
import { BATCH_ROUTES } from './batches.ts'
import { BUCKET_ROUTES } from './buckets.ts'
import { FAILOVER_ROUTES } from './failover.ts'
import { LOCK_ROUTES } from './locks.ts'
import { MIRROR_ROUTES } from './mirrors.ts'
import { NAME_ROUTES } from './names.ts'
import { NODE_ROUTES } from './node.ts'
import { OBJECTS_ROUTE } from './objects.ts'
import { PEER_ROUTES } from './peers.ts'
import { PIN_ROUTES } from './pins.ts'
import { SMALL_WRITES_ROUTE } from './small-writes.ts'
import { STATUS_ROUTES } from './status.ts'
import { TRASH_ROUTES } from './trash.ts'
import { UPLOAD_ROUTES } from './uploads.ts'

export { CREDENTIAL_FIELDS, LAST_USE, originOf } from './access.ts'
export * from './bucket-access.ts'
export { changedQuota, KEY, QUOTA, QUOTA_QUERY } from './buckets.ts'
export * from './match.ts'
export * from './route.ts'
export {
  atMs,
  CID_CHARS_MAX,
  CID_TEXT,
  cid,
  faultKind,
  flag,
  forecast,
  memberState,
  number,
  PIN_LABEL,
  peer,
  QUERY_TEXT,
  shapeOf,
  text
} from './schemas.ts'
export { PUT_QUERY, putOptionsIn, uploadIdIn } from './uploads.ts'

export const SHARED_ROUTES = [
  ...NODE_ROUTES,
  ...STATUS_ROUTES,
  ...PEER_ROUTES,
  ...FAILOVER_ROUTES,
  ...PIN_ROUTES,
  ...UPLOAD_ROUTES,
  ...NAME_ROUTES,
  ...MIRROR_ROUTES,
  ...BUCKET_ROUTES,
  OBJECTS_ROUTE,
  ...BATCH_ROUTES,
  SMALL_WRITES_ROUTE,
  ...TRASH_ROUTES,
  ...LOCK_ROUTES,
  ...ACCESS_ROUTES
]
