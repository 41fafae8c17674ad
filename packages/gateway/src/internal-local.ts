/** What the `cairn` command needs to offer its machine's files. It may change in any release. */

export { listPath } from '@cairn/page'
export type * from '@cairn/page/internal'
export {
  isFromLocalPage,
  type LocalCallTable,
  type LocalKeys,
  type LocalMachine
} from './http/local-authority.ts'
export { LOCAL_ROUTES } from './routes/local.ts'
