/** What the `cairn` command needs to offer its machine's files. */

export type * from '@cairn/page'
export { listPath } from '@cairn/page'
export {
  isFromLocalPage,
  type LocalCallTable,
  type LocalKeys,
  type LocalMachine
} from './http/local-authority.ts'
export { LOCAL_ROUTES } from './routes/local.ts'
