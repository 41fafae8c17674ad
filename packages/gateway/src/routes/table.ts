/**
 * All routes of the HTTP API. The guard, the dispatcher and the access tests are derived from this list, so
 * no route can be left unguarded.
 */
import { type Route, SHARED_ROUTES } from '@cairn/node/routes'
import { BLOCK_DOWNLOAD_ROUTE } from './block-download.ts'
import { BLOCK_UPLOAD_ROUTE } from './block-upload.ts'
import { BUCKET_SETTINGS_ROUTES } from './bucket-settings.ts'
import { CREDENTIAL_ROUTES } from './credentials.ts'
import { FILE_ROUTES } from './files.ts'
import { IMPORT_ROUTE } from './import.ts'
import { NDJSON_ROUTES } from './ndjson-routes.ts'
import { RESTORE_VERSION_ROUTE } from './restore-version.ts'
import { SERVER_ROUTES } from './server.ts'
import { SHARE_LINK_ROUTES } from './share-links.ts'
import { THUMBNAIL_ROUTES } from './thumbnail-routes.ts'

export const DEFINITIONS = [
  ...SERVER_ROUTES,
  ...FILE_ROUTES,
  BLOCK_UPLOAD_ROUTE,
  BLOCK_DOWNLOAD_ROUTE,
  ...SHARED_ROUTES,
  ...BUCKET_SETTINGS_ROUTES,
  IMPORT_ROUTE,
  RESTORE_VERSION_ROUTE,
  ...THUMBNAIL_ROUTES,
  ...CREDENTIAL_ROUTES,
  ...SHARE_LINK_ROUTES,
  ...NDJSON_ROUTES
]

export const ROUTES: readonly Route[] = DEFINITIONS.map(({ doc, run, ...route }) => route)
